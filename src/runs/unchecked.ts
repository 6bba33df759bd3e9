import type { ChatPlace, ChatPosition } from '../core/chat/chat.ts';
import type { RequestRecord } from '../core/plans/request.ts';
import { readJsonSetting } from '../core/store/json-setting.ts';
import type { Store } from '../core/store/store.ts';

/** Both times are epoch milliseconds by the bot's clock. */
export interface TaskWindow {
  /** The store's last sign of life. */
  readonly from: number;
  /** When the previous leader started. What is older was that one's to judge. */
  readonly notBefore: number;
}

/**
 * What has not been compared with the store since the last start. It is stored as JSON, for the owners of clusters and
 * for the next start, since an outage often ends in several.
 */
export interface Unchecked {
  /** The gap, in epoch milliseconds. */
  readonly from: number;
  readonly until: number;
  /** It was longer than a restart takes. */
  readonly isLong: boolean;
  /** The last bot did not sign off, which is also how a replica looks. */
  readonly hasCrashed?: boolean;
  isProvenOlder: boolean;
  clusters: readonly (TaskWindow & { readonly name: string })[];
  channels: readonly (ChatPlace & { readonly after: ChatPosition })[];
  /** These requests were open at the start. They do not run or expire, and their cards are left alone. */
  requests: readonly string[];
}

const SETTING = 'unchecked';

export const readUnchecked = (store: Pick<Store, 'setting'>) => readJsonSetting<Unchecked>(store, SETTING);

export const saveUnchecked = (store: Pick<Store, 'saveSetting'>, unchecked: Unchecked): Promise<void> =>
  store.saveSetting(SETTING, JSON.stringify(unchecked));

export async function isRequestUnchecked(store: Pick<Store, 'setting'>, id: string): Promise<boolean> {
  return (await readUnchecked(store))?.requests.includes(id) ?? false;
}

/** Whether the chat may show more of this request than the store knows, so that its card must stay as it is. */
export async function mayCardBeNewer(store: Store, { id, state }: RequestRecord): Promise<boolean> {
  if (await isRequestUnchecked(store, id)) return true;
  if (state !== 'expired' && state !== 'in-doubt' && state !== 'failed') return false;
  return (await store.auditOf(id)).some(({ body }) => body['keepsCard'] === true);
}
