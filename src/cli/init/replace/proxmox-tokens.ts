import { PBS_TOKEN_LINES } from '../../../../adapters/proxmox/pbs.ts';
import { removeTokenLine, successorTokenScript } from '../../../../adapters/proxmox/replace-token.ts';
import { connectBackupServers, connectClusters } from '../../../app.ts';
import { readConfig } from '../../../config/read.ts';
import { systemClock } from '../../../core/clock.ts';
import { makeLog } from '../../../core/log.ts';
import { hasReadingTokenName } from '../../../core/pve/token-series.ts';
import { idOfToken, type ProxmoxProduct } from '../../../core/site/monitoring-rights.ts';
import { USER_LISTS, UsersWithTokens } from '../../../health/tokens-and-certificates.ts';
import { readPastedToken } from '../pasted-token.ts';
import { explainInitError, tokenScriptFor } from '../proxmox-questions.ts';
import { hostOfUrl } from '../root-scripts.ts';
import { currentSecret } from './storage.ts';
import { isAcceptedTrial, trialFromStatus, whyNotAccepted, whyNotNew } from './trials.ts';
import type { Replacing, SecretKind, SecretPlace, SecretTrial } from './types.ts';

const MACHINES = { pve: 'any node', pbs: 'the Backup Server' } as const;

export const proxmoxTokenKind = (product: ProxmoxProduct): SecretKind => ({
  name: product === 'pve' ? 'Proxmox token' : 'Backup Server token',
  obtain: (replacing, question) => obtainToken(product, replacing, question),
  tryOld: async (place, old) => (isToken(old) ? tryOldToken(product, place, old) : []),
  async revoke(replacing, old, open) {
    const id = removableId(replacing, old);
    const holder = open.find(({ state }) => state === 'accepted' || state === 'dormant');
    if (id === undefined || !holder) return;
    const script = removeTokenLine(product, id);
    await replacing.run.rootScripts?.offer(replacing.prompter, {
      name: 'revoke-token',
      help: `\nThis deletes the old token ${id}. Anything else that uses it loses its access too:\n\n  ${script}`,
      script: `${script}\n`,
      hosts: hostOfUrl(holder.where),
      entry: replacing.path.slice(0, 2),
    });
  },
  howToRevoke(place, old) {
    const id = removableId(place, old);
    if (id === undefined) return 'check under API Tokens in Proxmox that only the new one is left';
    return `unless that is done, type as root on ${MACHINES[product]}: ${removeTokenLine(product, id)}`;
  },
});

const isToken = (text: string | undefined): text is string => /^[^\s!]+@[^\s!]+![\w.-]+[=:]\S+$/.test(text ?? '');

/** A token that was deleted and made again has the id of the old one, and must stay. */
function removableId(place: SecretPlace, old: string | undefined): string | undefined {
  if (!old?.startsWith(idOfToken(old))) return undefined;
  return idOfToken(old) === idOfToken(currentSecret(place) ?? '') ? undefined : idOfToken(old);
}

interface TokenTrial extends SecretTrial {
  /** The privileges that the token has on any path. */
  readonly privileges: readonly string[];
}

const PERMISSIONS = '/access/permissions';

async function tryToken(product: ProxmoxProduct, place: SecretPlace, token: string): Promise<readonly TokenTrial[]> {
  return (await askEachAddress(product, place, token, PERMISSIONS)).map(({ url, answer }) => readTrial(url, answer));
}

/** Proxmox refuses an expired token as it does a deleted one, so the new token looks whether it is still listed. */
async function tryOldToken(product: ProxmoxProduct, place: SecretPlace, old: string): Promise<readonly SecretTrial[]> {
  const trials = await tryToken(product, place, old);
  const id = removableId(place, old);
  const current = currentSecret(place);
  if (id === undefined || !isToken(current) || !trials.some(({ state }) => state === 'refused')) return trials;
  const lists = await askEachAddress(product, place, current, USER_LISTS[product]);
  const holders = lists.filter(({ answer }) => isDormantIn(answer, id)).map(({ url }) => url);
  return trials.map(
    (trial): SecretTrial =>
      trial.state === 'refused' && holders.includes(trial.where) ? { ...trial, state: 'dormant' } : trial,
  );
}

/** A valid token of that id has another secret, so somebody has made it anew. */
function isDormantIn({ data, at }: { readonly data?: unknown; readonly at: number }, id: string): boolean {
  const user = UsersWithTokens.safeParse(data).data?.find(({ userid }) => id.startsWith(`${userid}!`));
  const token = user?.tokens?.find(({ tokenid }) => id.endsWith(`!${tokenid.replace(/.*!/, '')}`));
  return token !== undefined && (token.enable === false || (token.expire > 0 && token.expire <= at));
}

interface AnswerOfAddress {
  readonly url: string;
  readonly answer: { status: number; at: number; data?: unknown; error?: string };
}

/** Each address is asked, since a node that is cut off does not learn that a token was deleted. */
async function askEachAddress(
  product: ProxmoxProduct,
  place: SecretPlace,
  token: string,
  path: string,
): Promise<readonly AnswerOfAddress[]> {
  const config = readConfig(place.file, process.env, 'none');
  const [, name = ''] = place.path;
  const [cluster, server] = [config.clusters[name], config.pbs[name]];
  if (product === 'pbs' && server) {
    const connections = connectBackupServers({ ...config, pbs: { [name]: { ...server, token } } }, systemClock);
    return Promise.all(
      connections.map(async (one) => ({ url: server.url, answer: await one.read(path).finally(() => one.close()) })),
    );
  }
  const clusters = Object.fromEntries(cluster?.urls.map((url) => [url, { ...cluster, token, urls: [url] }]) ?? []);
  const connections = connectClusters({ clusters }, systemClock, makeLog('silent'));
  return Promise.all(
    connections.map(async (one) => ({ url: one.name, answer: await one.observe(path).finally(() => one.close()) })),
  );
}

function readTrial(url: string, answer: { status: number; data?: unknown; error?: string }): TokenTrial {
  const privileges = Object.values(answer.data ?? {}).flatMap((onPath) => Object.keys(onPath ?? {}));
  const trial = { ...trialFromStatus(url, answer), privileges: [...new Set(privileges)] };
  return trial.state === 'refused' ? { ...trial, why: undefined } : trial;
}

/** Every token for changes has this privilege, and no reading token. */
const CHANGING_PRIVILEGE = 'VM.PowerMgmt';

/** Finds out what the new token must be able to do, and how and where it is made. */
async function planToken(product: ProxmoxProduct, place: SecretPlace) {
  const config = readConfig(place.file, process.env, 'none');
  const [, name = ''] = place.path;
  const cluster = product === 'pve' ? config.clusters[name] : undefined;
  const old = currentSecret(place);
  const oldId = idOfToken(old ?? '');
  const trials = isToken(old) ? await tryToken(product, place, old) : [];
  const working = trials.find(isAcceptedTrial);
  const answering = working ?? trials.find(({ state }) => state === 'refused');
  const url = answering?.where ?? cluster?.urls[0] ?? config.pbs[name]?.url ?? '';
  const couldChange = working?.privileges.includes(CHANGING_PRIVILEGE) ?? !hasReadingTokenName(oldId);
  const changes = cluster !== undefined && !config.readonly && !cluster.readonly && couldChange;
  const setupScript = cluster
    ? tokenScriptFor({ url, changes, replicates: cluster.house.ct.replicateTo.length > 0, vm: cluster.house.vm })
    : PBS_TOKEN_LINES;
  const plan = { url, changes, oldPrivileges: working?.privileges ?? [] };
  if (!old?.startsWith(oldId)) return { ...plan, script: setupScript, does: 'It makes a token with the usual rights' };
  const does = `It makes a token with the rights of ${oldId}`;
  if (working) return { ...plan, script: successorTokenScript(product, oldId), does };
  // Another user may be a person's, with far more rights than the bot had.
  const takesUsersRights = changes && oldId.startsWith('bascule@pve!');
  return {
    ...plan,
    script: successorTokenScript(product, oldId, { takesUsersRights, setupScript }),
    does: `${does}. If that was deleted, it gives ${takesUsersRights ? 'those of its user, or else ' : ''}the usual rights`,
  };
}

async function obtainToken(product: ProxmoxProduct, replacing: Replacing, question: string): Promise<string> {
  const { prompter, run } = replacing;
  const { url, changes, oldPrivileges, script, does } = await planToken(product, replacing);
  let token: string | undefined;
  async function examine(text: string): Promise<string | undefined> {
    const read = readPastedToken(text, product);
    if ('problem' in read) return read.problem;
    const trials = await tryToken(product, replacing, read.token);
    const problem = whyNotNew(replacing, read.token) ?? whyNotAccepted(trials);
    if (problem) return problem;
    const privileges = trials.find(isAcceptedTrial)?.privileges ?? [];
    if (privileges.length === 0) return 'This token has no rights. Both it and its user need them.';
    if (changes && !privileges.includes(CHANGING_PRIVILEGE))
      return 'This token can only read. If the bot is to change nothing any more, add --no-changes.';
    const lost = oldPrivileges.filter((privilege) => !privileges.includes(privilege));
    if (lost.length > 0) prompter.say(`CAUTION: unlike the old token, this one lacks ${lost.sort().join(', ')}.`);
    token = read.token;
    return undefined;
  }
  const check = (text: string) => examine(text).catch(explainInitError);
  const help = `\nThe following script must run as root on ${MACHINES[product]}. ${does}.\n\n${script}`;
  if (!hasSecretFile(run, question)) {
    const offer = { name: 'make-token', help, script: `${script}\n`, hosts: hostOfUrl(url), printsSecret: true };
    const made = await run.rootScripts?.offer(prompter, { ...offer, entry: replacing.path.slice(0, 2) });
    const problem = made?.answer === 'yes' && (await check(made.printed));
    if (problem) prompter.say(`\nThe script has run, but its token cannot be used. ${problem}`);
    if (!made) prompter.say(help);
  }
  if (token === undefined) await prompter.secret({ name: question, asks: 'Paste the last line that it prints', check });
  if (token === undefined) throw new Error('a token was taken without a look at it');
  return token;
}

const hasSecretFile = ({ flags }: Replacing['run'], question: string): boolean =>
  Object.entries(flags).some(([flag, value]) => flag === `${question}-file` && value !== undefined);
