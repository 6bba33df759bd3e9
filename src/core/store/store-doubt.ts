import { readJsonSetting } from './json-setting.ts';
import type { Store } from './store.ts';

/** The latest time whose decisions the store may lack, in epoch milliseconds. It is stored as JSON. */
export interface StoreDoubt {
  readonly from: number;
  readonly until: number;
  /** Proxmox or the chat shows work that the store lacks. Otherwise the bot only cannot rule it out. */
  readonly isProven: boolean;
  /** The end of the latest gap that was proven, which may be an earlier one. */
  readonly provenUntil?: number | undefined;
}

const SETTING = 'store-doubt';

export const readStoreDoubt = (store: Pick<Store, 'setting'>) => readJsonSetting<StoreDoubt>(store, SETTING);

export async function saveStoreDoubt(
  store: Pick<Store, 'saveSetting' | 'setting'>,
  doubt: Omit<StoreDoubt, 'provenUntil'>,
): Promise<void> {
  const provenUntil = doubt.isProven ? doubt.until : (await readStoreDoubt(store))?.provenUntil;
  await store.saveSetting(SETTING, JSON.stringify({ ...doubt, provenUntil }));
}
