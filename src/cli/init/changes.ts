import { tlsOptions } from '../../app.ts';
import { readConfig } from '../../config/read.ts';
import type { ClusterConfig } from '../../config/schema.ts';
import { fail } from '../../core/failure.ts';
import type { HabitAnswerSources } from './habits/ask.ts';
import {
  type ClusterInDraft,
  completeRights,
  settleHabits,
  settleHabitsAndRights,
  trySurvey,
  withDraftCluster,
} from './habits/index.ts';
import { commandNeedsOf, type RightsForHabits } from './habits/rights.ts';
import { envVariableAt, isSecretMissing } from './missing-secrets.ts';
import { fetchServerCertificate } from './probe-address.ts';
import {
  askForProxmoxToken,
  clustersInDraft,
  explainInitError,
  offerToMakeToken,
  privilegeProblem,
} from './proxmox-questions.ts';
import { saveNewSecret } from './replace/storage.ts';
import type { ConfigDraft, InitStep, MeantCluster, Prompter } from './types.ts';

/**
 * With `bascule init --changes`, a token that may change things replaces the one that only reads. The guests are looked
 * at first where the old token still works, since the site's habits decide about the rights of the new one.
 */
export const allowChangesStep = (file: string, sources: HabitAnswerSources, meant: MeantCluster = {}): InitStep => ({
  name: 'changes',
  heading: 'Allow changes',
  // For a cluster that is new, --changes was the answer to a question.
  isDone: () => meant.isNew === true,
  async run(prompter, draft) {
    const { name, entry } = await chooseConfiguredCluster(prompter, file, meant);
    const cluster = { name, entry, draft };
    const site = isSecretMissing(draft, ['clusters', name, 'token']) ? undefined : await trySurvey(cluster);
    if (site === undefined || 'problem' in site) {
      await replaceToken(prompter, draft, { file, name, entry, changes: true }, sources);
      await settleHabitsAndRights(prompter, cluster, sources);
    } else {
      const rights = await settleHabits(prompter, cluster, site, sources);
      if (!(await keepsToken(prompter, cluster, sources)))
        await replaceToken(prompter, draft, { file, name, entry, changes: true, rights }, sources);
      await completeRights(prompter, cluster, rights, sources);
    }
    endReadonly(draft, name);
    draft.save();
    prompter.say(`People may now ask for changes on ${name}. Who may, and who approves, is in docs/approvals.md.`);
  },
});

/** Somebody who has allowed changes before may have come back only for the proposals. */
async function keepsToken(prompter: Prompter, cluster: ClusterInDraft, { canAsk, flags, env }: HabitAnswerSources) {
  const { draft, entry } = cluster;
  const hasAllowedChanges = !entry.readonly && draft.get(['readonly']) !== true;
  const bringsToken = flags['pve-token-file'] !== undefined || (!canAsk && env?.['PVE_TOKEN'] !== undefined);
  if (!hasAllowedChanges || bringsToken) return false;
  if (await withDraftCluster(cluster, (connection) => privilegeProblem(connection, true, false))) return false;
  return prompter.confirm({ name: 'keep-token', asks: 'The token may change things already. Keep it?', initial: true });
}

/** This step asks for the token of each cluster whose variable the config names and nobody has set. */
export const missingTokensStep = (file: string, sources: TokenSources = { flags: {} }): InitStep => ({
  name: 'token',
  heading: 'Proxmox',
  isDone: (draft) => clustersInDraft(draft).every(({ name }) => !isSecretMissing(draft, ['clusters', name, 'token'])),
  async run(prompter, draft) {
    const { clusters, readonly } = readConfig(file, process.env, 'none');
    for (const [name, entry] of Object.entries(clusters)) {
      const path = ['clusters', name, 'token'];
      if (!isSecretMissing(draft, path)) continue;
      prompter.say(
        `\nThe token of cluster ${name} is missing: ` +
          `${envVariableAt(draft, path) ?? 'its variable'} is neither in the environment nor in the file beside the config. ` +
          'If you still have it, choose to paste it below. Otherwise make a new one.',
      );
      await replaceToken(prompter, draft, { file, name, entry, changes: !readonly && !entry.readonly }, sources);
      prompter.say(`Connected to cluster ${name}.`);
    }
  },
});

type TokenSources = Pick<HabitAnswerSources, 'flags' | 'rootScripts'>;

interface TokenRequest {
  readonly file: string;
  readonly name: string;
  readonly entry: ClusterConfig;
  readonly changes: boolean;
  readonly rights?: RightsForHabits;
}

/** Asks for a new token of a configured cluster, and saves it. The old one is revoked at the end of the run. */
async function replaceToken(
  prompter: Prompter,
  draft: ConfigDraft,
  { file, name, entry, changes, rights }: TokenRequest,
  sources: TokenSources,
): Promise<void> {
  const trust = tlsOptions(entry);
  const url = await firstReachableUrl(entry);
  const replicates = rights?.replicates ?? entry.house.ct.replicateTo.length > 0;
  const needs = rights && commandNeedsOf(rights);
  const wanted = { url, changes, replicates, needs, vm: entry.house.vm };
  const made = await offerToMakeToken(prompter, wanted, sources);
  const token = await askForProxmoxToken(prompter, { ...wanted, trust, made });
  const path = ['clusters', name, 'token'];
  saveNewSecret(prompter, [{ file, draft, path }], token);
}

/** Asks which cluster is meant, unless that is known or there is only one. The later steps keep to the answer. */
export async function chooseConfiguredCluster(
  prompter: Prompter,
  file: string,
  meant: MeantCluster,
): Promise<{ readonly name: string; readonly entry: ClusterConfig }> {
  const { clusters } = readConfig(file, process.env, 'none');
  const from = Object.entries(clusters).map(([name, entry]) => ({ value: { name, entry }, label: name }));
  const known = from.length === 1 ? from[0] : from.find(({ label }) => label === meant.name);
  const chosen = known?.value ?? (await prompter.choose({ name: 'cluster', asks: 'Which cluster?', from }));
  meant.name = chosen.name;
  return chosen;
}

async function firstReachableUrl({ urls, viaProxy }: ClusterConfig): Promise<string> {
  const problems: string[] = [];
  for (const url of urls) {
    try {
      await fetchServerCertificate(url, undefined, viaProxy);
      return url;
    } catch (error) {
      problems.push(explainInitError(error));
    }
  }
  return fail('unavailable', {
    what: 'Nothing was changed',
    why: problems.join('\n'),
    next: 'type the same again when a node answers',
  });
}

/** Read-only for all clusters becomes read-only for each of the others. */
export function endReadonly(draft: ConfigDraft, name: string): void {
  if (draft.get(['clusters', name, 'readonly']) === true) draft.set(['clusters', name, 'readonly'], false);
  if (draft.get(['readonly']) !== true) return;
  for (const other of clustersInDraft(draft))
    if (other.name !== name) draft.set(['clusters', other.name, 'readonly'], true);
  draft.set(['readonly'], false);
}
