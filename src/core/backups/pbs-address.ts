/** The settings by which a storage is recognised as one of a Backup Server. */
export interface PbsAddress {
  readonly url: string;
  readonly fingerprints?: readonly string[] | undefined;
  readonly certificateNames?: Readonly<Record<string, string>> | undefined;
}

export function pbsAddressOf({ url, fingerprints, certificateNames }: PbsAddress): PbsAddress {
  return { url, fingerprints, certificateNames };
}
