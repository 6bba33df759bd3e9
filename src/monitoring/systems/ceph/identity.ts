export interface CephIdentity {
  /** The key of its warnings, which is also the first part of its other keys. */
  readonly key: string;
  /** Its name, fit to begin a sentence. */
  readonly name: string;
  /** It runs on other machines: neither the pages of Proxmox, nor its nodes, nor the bot's commands help there. */
  readonly isExternal: boolean;
}

export interface CephStorage {
  readonly id: string;
  readonly pools?: readonly string[];
}

export const PROXMOX_CEPH: CephIdentity = { key: 'ceph', name: 'Ceph', isExternal: false };

export const cephHostNoun = ({ isExternal }: CephIdentity): string => (isExternal ? 'machine' : 'node');
