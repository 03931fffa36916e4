/** The data is not OTLP, or cannot be read. The message names the wrong part. */
export class OtlpError extends Error {
  override readonly name = 'OtlpError';
}
