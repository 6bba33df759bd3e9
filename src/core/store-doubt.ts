import type { Store } from './store.ts';

/** The latest time whose decisions the store may lack, in epoch milliseconds. It is stored as JSON. */
export interface StoreDoubt {
  readonly from: number;
  readonly until: number;
  /** Proxmox or the chat shows work that the store lacks. Otherwise the bot was only away for long. */
  readonly isProven: boolean;
}

const SETTING = 'store-doubt';

export async function readStoreDoubt(store: Pick<Store, 'setting'>): Promise<StoreDoubt | undefined> {
  const stored = await store.setting(SETTING);
  return stored ? (JSON.parse(stored) as StoreDoubt) : undefined;
}

export const saveStoreDoubt = (store: Pick<Store, 'saveSetting'>, doubt: StoreDoubt): Promise<void> =>
  store.saveSetting(SETTING, JSON.stringify(doubt));
