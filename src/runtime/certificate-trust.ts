// Advice for a server's certificate that the client does not trust.

/** Error codes of OpenSSL for untrusted certificates. */
const UNTRUSTED = /SELF_SIGNED_CERT|^UNABLE_TO_(VERIFY|GET_ISSUER)|^CERT_/;

/** Returns the options that help, or undefined if the error has another cause. */
export function adviseOnTrust(errorCode: string): string | undefined {
  if (errorCode === 'ERR_TLS_CERT_ALTNAME_INVALID')
    return 'the certificate is for another host: put its name into the URL and give the address with --resolve, or set tls.serverName';
  return UNTRUSTED.test(errorCode)
    ? 'tls.ca (--cacert) names the trusted authorities, and tls.insecure (--insecure) accepts any certificate'
    : undefined;
}
