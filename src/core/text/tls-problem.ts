/** Says why a certificate was refused, and what to do. The result is undefined for an error of another kind. */
export function explainTlsError(code: string): { readonly why: string; readonly next: string } | undefined {
  if (code === 'CERT_NOT_YET_VALID' || code === 'CERT_HAS_EXPIRED')
    return {
      why: `by the clock of this machine its certificate is not valid now (${code})`,
      next: 'check date and time of this machine',
    };
  if (
    /^(SELF_SIGNED_CERT_IN_CHAIN|DEPTH_ZERO_SELF_SIGNED_CERT|UNABLE_TO_\w*(LEAF_SIGNATURE|ISSUER_CERT\w*))$/.test(code)
  )
    return {
      why: `something in between shows a certificate of its own, as proxies of companies do (${code})`,
      next: 'save the certificate of that proxy as a file, and start again with NODE_EXTRA_CA_CERTS=FILE',
    };
  return undefined;
}
