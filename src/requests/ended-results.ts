import type { Registry } from '../commands/registry.ts';
import type { Card } from '../core/card.ts';
import type { ChangeCommand, Lapse } from '../core/command.ts';
import type { RequestRecord } from '../core/request.ts';
import type { Store, StoredOffer } from '../core/store.ts';
import { requestKey } from '../messages/keys.ts';
import { ANSWER } from '../messages/notices.ts';

/**
 * What a result card says may end later: a node that was emptied takes guests again. The command that ends it is its
 * `until`; from then on the card says so, and until then its buttons hold.
 */

interface Parts {
  readonly store: Pick<Store, 'message' | 'request' | 'requests' | 'steps'> & Settings;
  readonly registry: Registry;
}

const MOST = 500;

const untilOf = (command: string, { registry }: Parts): string | undefined => {
  const found = registry.commands.get(command);
  return found && 'plan' in found ? (found as ChangeCommand).until : undefined;
};

const isSame = (a: RequestRecord, b: RequestRecord): boolean =>
  a.cluster === b.cluster && a.plan.target.kind === b.plan.target.kind && a.plan.target.id === b.plan.target.id;

/** Whether a later run has ended what the card of this one says. */
export async function hasEnded(request: RequestRecord, parts: Parts): Promise<boolean> {
  const until = untilOf(request.command, parts);
  if (until === undefined || request.state !== 'done') return false;
  const { cluster, createdAt, endedAt = createdAt } = request;
  const later = await parts.store.requests({ cluster, since: createdAt, limit: MOST });
  for (const one of later) {
    if (one.command !== until || !isSame(one, request) || (one.startedAt ?? 0) < endedAt) continue;
    const steps = await parts.store.steps(one.id);
    if (steps.some(({ name, state }) => !name.startsWith('undo:') && /^(intent|done|in-doubt)$/.test(state)))
      return true;
  }
  return false;
}

/** Requests whose cards say something else once this one runs. */
export async function endedBy(request: RequestRecord, parts: Parts): Promise<readonly string[]> {
  const isEnd = [...parts.registry.commands.keys()].some((name) => untilOf(name, parts) === request.command);
  if (!isEnd || request.startedAt === undefined) return [];
  const done = await parts.store.requests({ cluster: request.cluster, states: ['done'], limit: MOST });
  return done
    .filter((one) => untilOf(one.command, parts) === request.command && isSame(one, request))
    .map(({ id }) => id);
}

/** The results of the same command about the same target that no later run has ended. */
export async function standingLike(request: RequestRecord, parts: Parts): Promise<readonly RequestRecord[]> {
  const done = await parts.store.requests({ cluster: request.cluster, states: ['done'], limit: MOST });
  const earlier = done.filter(
    (one) => one.id !== request.id && one.command === request.command && isSame(one, request),
  );
  const alike = request.state === 'done' ? [request, ...earlier] : earlier;
  const ended = await Promise.all(alike.map((one) => hasEnded(one, parts)));
  return alike.filter((_, at) => !ended[at]);
}

/** What was last found against the results about one target. */
export interface KeptLapse {
  readonly lapse: Lapse;
  /** The newest run about that target then, and when it was found. */
  readonly run: string;
  readonly at: number;
  /** The key of the message that says so. */
  readonly message: string;
}

type Settings = Pick<Store, 'setting' | 'saveSetting'>;

const settingOf = ({ cluster, command, plan }: RequestRecord): string =>
  `lapse/${cluster}/${command}/${plan.target.id}`;

export async function keptLapse(request: RequestRecord, store: Settings): Promise<KeptLapse | undefined> {
  return JSON.parse((await store.setting(settingOf(request))) ?? 'null') ?? undefined;
}

export const keepLapse = (request: RequestRecord, lapse: KeptLapse | undefined, store: Settings): Promise<void> =>
  store.saveSetting(settingOf(request), JSON.stringify(lapse ?? null));

/** What the card of this request shows in place of its result. A run that ended later has looked for itself. */
export async function lapseOf(request: RequestRecord, parts: Parts): Promise<Lapse | undefined> {
  if (request.state !== 'done' || untilOf(request.command, parts) === undefined) return undefined;
  const kept = await keptLapse(request, parts.store);
  return kept && kept.at >= (request.endedAt ?? 0) ? kept.lapse : undefined;
}

/** Whether the card of a request still shows this button. */
export async function stillOffers({ notice, ref }: StoredOffer, parts: Parts): Promise<boolean> {
  if (!notice.startsWith(ANSWER)) return false;
  const id = notice.slice(ANSWER.length);
  const request = await parts.store.request(id);
  if (!request || untilOf(request.command, parts) === undefined) return false;
  const card: Card | undefined = (await parts.store.message(requestKey(id)))?.card;
  return card?.actions?.some((action) => action.ref === ref) ?? false;
}
