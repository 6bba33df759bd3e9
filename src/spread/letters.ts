import type { Clock } from '../core/clock.ts';
import type { News, Observation } from '../core/news.ts';
import type { ChangedKey } from '../core/nodes.ts';
import type { Address } from '../core/spread.ts';
import type { Store, StoredStep } from '../core/store.ts';
import type { RunnerSide } from '../runs/parts.ts';

/** What the owner of a cluster and the leader tell each other. Letters rest in the store: they are part of its format. */

export type Checked = Awaited<ReturnType<RunnerSide['lastCheck']>>;

export type ToLeader =
  | { readonly kind: 'news'; readonly news: readonly News[] }
  /** Answered with `checked` and the same `question`. */
  | { readonly kind: 'check'; readonly run: string; readonly question: string }
  | { readonly kind: 'changed'; readonly run: string; readonly line?: string | undefined }
  | { readonly kind: 'step-ended'; readonly run: string; readonly step: StoredStep; readonly log: readonly string[] }
  | { readonly kind: 'host-key'; readonly changed: ChangedKey }
  | { readonly kind: 'new-owner' };

export type ToOwner =
  | { readonly kind: 'checked'; readonly question: string; readonly answer: Checked }
  | { readonly kind: 'webhook'; readonly observation: Observation }
  | { readonly kind: 'new-leader' };

/** Each run has a topic of its own, so that a slow last check holds up neither news nor other runs. */
export const toLeader = (cluster: string, letter: ToLeader): [Address, ToLeader] => [
  { reader: 'leader', cluster, topic: 'run' in letter ? `run/${letter.run}` : letter.kind },
  letter,
];

export const toOwner = (cluster: string, letter: ToOwner): [Address, ToOwner] => [
  { reader: 'owner', cluster, topic: letter.kind },
  letter,
];

const LOOK = 250;

/** Waits until the leader has dealt with all news of the cluster. False: `signal` came first. */
export async function newsAreRead(
  cluster: string,
  { store, clock }: { readonly store: Pick<Store, 'letters'>; readonly clock: Clock },
  signal: AbortSignal,
): Promise<boolean> {
  const [address] = toLeader(cluster, { kind: 'news', news: [] });
  while (!signal.aborted && (await store.letters.next(address))) await clock.wait(LOOK, signal);
  return !signal.aborted;
}
