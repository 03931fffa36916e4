// The numbers of HTTP/2. Source: RFC 9113, sections 3.4, 4, 6 and 7.

/** The first bytes that a client sends. */
export const PREFACE = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n';
export const FRAME_HEADER_BYTES = 9;
/** Largest payload of a frame, unless its receiver has announced more. */
export const DEFAULT_FRAME_BYTES = 16_384;
/** Largest payload that a receiver can allow. */
export const MAX_FRAME_BYTES = 2 ** 24 - 1;
/** Size of every flow-control window until SETTINGS or WINDOW_UPDATE changes it. */
export const DEFAULT_WINDOW_BYTES = 65_535;
/** Largest flow-control window, and largest stream id. */
export const MAX_31_BITS = 2 ** 31 - 1;

export const FRAME = {
  data: 0,
  headers: 1,
  priority: 2,
  reset: 3,
  settings: 4,
  pushPromise: 5,
  ping: 6,
  goAway: 7,
  windowUpdate: 8,
  continuation: 9,
} as const;

export const FLAG = { endStream: 0x1, ack: 0x1, endHeaders: 0x4, padded: 0x8, priority: 0x20 } as const;

export const SETTING = {
  headerTableSize: 1,
  enablePush: 2,
  maxConcurrentStreams: 3,
  initialWindowSize: 4,
  maxFrameSize: 5,
} as const;

export const HTTP2_ERROR = {
  none: 0,
  protocol: 1,
  internal: 2,
  flowControl: 3,
  frameSize: 6,
  refusedStream: 7,
  cancel: 8,
  compression: 9,
  enhanceYourCalm: 11,
  inadequateSecurity: 12,
  http11Required: 13,
} as const;

const ERROR_NAMES = `NO_ERROR PROTOCOL_ERROR INTERNAL_ERROR FLOW_CONTROL_ERROR SETTINGS_TIMEOUT STREAM_CLOSED FRAME_SIZE_ERROR
  REFUSED_STREAM CANCEL COMPRESSION_ERROR CONNECT_ERROR ENHANCE_YOUR_CALM INADEQUATE_SECURITY HTTP_1_1_REQUIRED`.split(/\s+/);

/** Returns the name that RFC 9113 gives to an error code. */
export function nameHttp2Error(code: number): string {
  return ERROR_NAMES[code] ?? `the error ${code}`;
}
