import { dirname, resolve } from 'node:path';
import { connectClusters } from '../../../app.ts';
import type { ClusterConfig } from '../../../config/schema.ts';
import { clusterSchema } from '../../../config/schema-cluster.ts';
import { systemClock } from '../../../core/clock.ts';
import type { ClusterConnection } from '../../../core/cluster/cluster.ts';
import { Failed } from '../../../core/failure.ts';
import { makeLog } from '../../../core/log.ts';
import { clustersInDraft, explainInitError } from '../proxmox-questions.ts';
import type { ConfigDraft, InitStep, Prompter } from '../types.ts';
import { askForHabits, type HabitAnswerSources } from './ask.ts';
import { splitTypedList } from './evidence.ts';
import { describeMissingTemplate } from './propose-disks-and-template.ts';
import { proposeRules } from './propose-rules.ts';
import { ALL_HOUSE_RULES } from './questions.ts';
import { findMissingGrants, offerGrants, type RightsForHabits } from './rights.ts';
import { surveyHabits } from './survey.ts';
import type { SettledHabits, SiteSurvey } from './types.ts';
import { readWrittenHabits, writeHabits } from './written.ts';

/** `bascule init` reads the guests, proposes defaults for `ct create` and house rules, and saves them under `house:`. */

/** A cluster of the config. Its token is the one that the draft has at the moment. */
export interface ClusterInDraft {
  readonly name: string;
  readonly entry: ClusterConfig;
  readonly draft: ConfigDraft;
}

/**
 * The config as a whole may not be readable yet, since the chat's tokens come later. A cluster that a person has broken
 * is left out, and doctor names it at the end.
 */
export const readDraftClusters = (file: string, draft: ConfigDraft): readonly ClusterInDraft[] =>
  clustersInDraft(draft).flatMap(({ name, entry: written }) => {
    const ca = typeof written['ca'] === 'string' ? resolve(dirname(file), written['ca']) : undefined;
    const entry = clusterSchema.safeParse({ ...written, ca }).data;
    return entry ? [{ name, entry, draft }] : [];
  });

export async function withDraftCluster<T>(
  { name, entry, draft }: ClusterInDraft,
  use: (connection: ClusterConnection) => Promise<T>,
): Promise<T> {
  const token = draft.reveal(draft.get(['clusters', name, 'token'])) ?? entry.token;
  const [connection] = connectClusters({ clusters: { [name]: { ...entry, token } } }, systemClock, makeLog('silent'));
  if (!connection) throw new Error(`cluster ${name} got no connection`);
  try {
    return await use(connection);
  } finally {
    await connection.close();
  }
}

/** A token that is missing or has expired is no reason to stop: the caller may try again with a new one. */
export async function trySurvey(cluster: ClusterInDraft): Promise<SiteSurvey | { readonly problem: string }> {
  try {
    return await withDraftCluster(cluster, surveyHabits);
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return { problem: explainInitError(error) };
  }
}

/** Proposes the habits and writes them into the draft. It returns which rights of the token they take. */
export async function settleHabits(
  prompter: Prompter,
  { name, draft }: ClusterInDraft,
  site: SiteSurvey,
  sources: HabitAnswerSources,
): Promise<RightsForHabits> {
  const inConfig = readWrittenHabits(draft, name);
  const habits = await askForHabits(prompter, site, inConfig, sources);
  const switchedOff = inConfig.written.rules === undefined ? rulesTurnedDown(site, habits, sources) : [];
  writeHabits(draft, name, site, habits, switchedOff);
  if (switchedOff.length > 0)
    prompter.say(`\nHouse rules that you left out are switched off: ${switchedOff.join(', ')}.`);
  const missingTemplate = habits.template && describeMissingTemplate(site, habits.template);
  if (missingTemplate) prompter.say(`\n${missingTemplate}`);
  if (habits.storage === undefined)
    prompter.say('\nNo storage takes containers. Allow the content "Container" under Datacenter → Storage.');
  const replicates = splitTypedList(habits.replicateTo).length > 0;
  const { bridge = '', vlan } = habits;
  const zone = site.zones.get(bridge);
  const isSingleNode = site.members.length === 1;
  if (zone === undefined) return { replicates, isSingleNode };
  return { replicates, isSingleNode, vnet: { name: bridge, zone, tag: Number(vlan) || undefined } };
}

/** Somebody who names the rules to check has turned down the others. Somebody who takes the proposal has not. */
function rulesTurnedDown(site: SiteSurvey, habits: SettledHabits, { flags }: HabitAnswerSources): readonly string[] {
  if (flags.rules === undefined && habits.rules === proposeRules(site, habits)?.value) return [];
  const chosen = splitTypedList(habits.rules);
  // Forgotten snapshots are never proposed, and are shown for as long as any other rule is.
  return ALL_HOUSE_RULES.filter((rule) => rule !== 'snapshots' && !chosen.includes(rule));
}

/** The way where the token for changes is there before the look at the guests. */
export async function settleHabitsAndRights(prompter: Prompter, cluster: ClusterInDraft, sources: HabitAnswerSources) {
  const site = await trySurvey(cluster);
  if ('problem' in site) {
    prompter.say(`The guests could not be read, so nothing is proposed for new containers. ${site.problem}`);
    return;
  }
  const rights = await settleHabits(prompter, cluster, site, sources);
  await completeRights(prompter, cluster, rights, sources);
}

export function completeRights(
  prompter: Prompter,
  cluster: ClusterInDraft,
  rights: RightsForHabits,
  { rootScripts }: HabitAnswerSources,
): Promise<void> {
  const findLines = () => withDraftCluster(cluster, (connection) => findMissingGrants(connection, rights));
  return offerGrants(prompter, 'habit', findLines, cluster.entry, rootScripts);
}

/** This step follows the questions about a cluster that was added, where they allowed changes. */
export function firstHabitsStep(file: string, sources: HabitAnswerSources, meant: () => string | undefined): InitStep {
  return {
    name: 'habits',
    heading: 'New containers',
    isDone(draft) {
      const name = meant();
      if (name === undefined || draft.get(['clusters', name, 'readonly']) === true) return true;
      return draft.get(['clusters', name, 'house', 'rules']) !== undefined;
    },
    async run(prompter, draft) {
      const cluster = readDraftClusters(file, draft).find(({ name }) => name === meant());
      if (cluster) await settleHabitsAndRights(prompter, cluster, sources);
    },
  };
}
