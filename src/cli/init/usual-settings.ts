import { isDeepStrictEqual } from 'node:util';
import { CHAT_SERVICES } from '../../core/chat/platforms.ts';
import type { InitValues } from './flags.ts';
import { clustersInDraft } from './proxmox-questions.ts';
import type { ConfigDraft, Prompter } from './types.ts';

/** This file fits a new cluster in among those that the config has. */

type Block = Readonly<Record<string, unknown>>;

const othersOf = (draft: ConfigDraft, cluster: string): readonly Block[] =>
  clustersInDraft(draft).flatMap(({ name, entry }) => (name === cluster ? [] : [entry]));

const blocksAt = (draft: ConfigDraft, key: string) =>
  Object.entries((draft.get([key]) ?? {}) as Readonly<Record<string, Block | null>>);

const channelOf = (route: Block): string => CHAT_SERVICES.map((service) => route[service]).join();

/**
 * Returns the entries of `alerts:` for the channels that most of the other clusters post in. The channel of a single
 * site is left out: its readers may not be meant to see the others.
 */
export function usualAlertRoutes(draft: ConfigDraft, cluster: string): readonly Block[] {
  const lists = othersOf(draft, cluster)
    .map(({ alerts }) => (Array.isArray(alerts) ? (alerts as readonly Block[]) : []))
    .filter((routes) => routes.length > 0);
  return [...new Set(lists.flat().map(channelOf))].flatMap((channel) => {
    const uses = lists.map((routes) => routes.filter((route) => channelOf(route) === channel));
    const users = uses.filter((routes) => routes.length > 0);
    return users.length > lists.length / 2 ? (mostCommon(users) ?? []) : [];
  });
}

function mostCommon<T>(values: readonly T[]): T | undefined {
  const countOf = (value: T) => values.filter((other) => isDeepStrictEqual(other, value)).length;
  return values.toSorted((a, b) => countOf(b) - countOf(a))[0];
}

/** Where the others have no channel in common, or an option names one, the step about the chat settles it. */
export function takeUsualSettings(prompter: Prompter, draft: ConfigDraft, cluster: string, flags: InitValues): void {
  const others = othersOf(draft, cluster);
  const routes = usualAlertRoutes(draft, cluster);
  if (routes.length > 0 && CHAT_SERVICES.every((service) => flags[`${service}-channel`] === undefined)) {
    draft.set(['clusters', cluster, 'alerts'], routes);
    prompter.say('Its alerts go to the same channels as those of the other clusters.');
  }
  for (const key of ['approvals', 'digest']) {
    const usual = others[0]?.[key];
    if (usual && others.every((other) => isDeepStrictEqual(other[key], usual)))
      draft.set(['clusters', cluster, key], usual);
  }
  for (const [name, pager] of blocksAt(draft, 'pagers'))
    if (Array.isArray(pager?.['clusters']) && pager['clusters'].length > 0)
      prompter.say(`Pager ${name} does not get its alerts: pagers.${name}.clusters names only other clusters.`);
}

/** Existing scripts do not apply to a new cluster. With two clusters, a script must say where it may run. */
export function keepScriptsOnTheirCluster(prompter: Prompter, draft: ConfigDraft): void {
  const [only, second] = clustersInDraft(draft);
  if (!only || second) return;
  for (const [name, script] of blocksAt(draft, 'scripts')) {
    if (script?.['clusters'] !== undefined) continue;
    draft.set(['scripts', name, 'clusters'], [only.name]);
    prompter.say(`Script ${name} still runs only on ${only.name}. To change that: scripts.${name}.clusters.`);
  }
}
