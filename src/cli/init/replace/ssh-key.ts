import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { tunnelTo } from '../../../../adapters/ssh/connection.ts';
import { SshConnectionError } from '../../../../adapters/ssh/errors.ts';
import { type LoggedInConnection, logInOverSsh, type SshHost } from '../../../../adapters/ssh/login.ts';
import { generateBotKey, isPrivateKey, jumpKeyScript, nodeKeyScript } from '../../../../adapters/ssh/replace-key.ts';
import { describeKeyRights } from '../../../../adapters/ssh/setup-summary.ts';
import { readConfig } from '../../../config/read.ts';
import type { ClusterConfig } from '../../../config/schema.ts';
import { systemClock } from '../../../core/clock.ts';
import { fail } from '../../../core/failure.ts';
import { howToCall } from '../../how-to-call.ts';
import { findNodeScripts } from '../node-script-files.ts';
import { explainInitError } from '../proxmox-questions.ts';
import type { RootScript } from '../types.ts';
import { placesSharingSecret } from './settings.ts';
import { BOT_KEY_FILE, currentSecret } from './storage.ts';
import { isAcceptedTrial, whyNotAccepted, whyNotNew } from './trials.ts';
import type { Replacing, SecretKind, SecretPlace, SecretTrial } from './types.ts';

/** `init --replace shell.key` replaces and revokes the bot's SSH key on nodes, hosts for copies and the jump host. */

type Shell = NonNullable<ClusterConfig['shell']>;

const JUMP_HOST = 'the jump host';
const LOGIN_OPTIONS = { clock: systemClock, timeoutMs: 15_000, keepaliveMs: 15_000 };

export const sshKeyKind: SecretKind = {
  name: 'SSH key',
  obtain: obtainKey,
  async tryOld(place, old) {
    const key = currentSecret(place) ?? '';
    if (old && isPrivateKey(old)) return tryKey(shellAt(place), old, key);
    // A lost key cannot be tried. But the script that brought the new key to a node has removed all others there.
    const trials = await tryKey(shellAt(place), key, key);
    return trials
      .filter(({ where }) => where !== JUMP_HOST)
      .map((trial) => ({ ...trial, state: isAcceptedTrial(trial) ? 'refused' : 'unknown' }));
  },
  async revoke(replacing, old, open) {
    const key = usableKey(currentSecret(replacing));
    if (key) await installKey(replacing, { key, old: usableKey(old), others: 'remove' }, open);
  },
  howToRevoke: () => `type ${howToCall('init')} when the host is up. It offers the script that removes the key`,
};

const usableKey = (text: string | undefined): string | undefined => (text && isPrivateKey(text) ? text : undefined);

function shellAt({ file, path: [, cluster = ''] }: SecretPlace): Shell {
  const shell = readConfig(file, process.env, 'none').clusters[cluster]?.shell;
  if (!shell) throw new Error(`cluster ${cluster} has a key but no shell`);
  return shell;
}

const hostsOf = ({ nodes, copyHosts }: Shell) => Object.entries({ ...nodes, ...copyHosts });

/** The jump host is passed with a key of its own, because its refusal says nothing about the nodes behind it. */
async function tryKey(shell: Shell, key: string, keyForJump: string): Promise<readonly SecretTrial[]> {
  const { jump, user } = shell;
  const tryNodes = (gate?: LoggedInConnection) =>
    Promise.all(hostsOf(shell).map(([name, host]) => tryLogin(name, host, { user, key }, gate)));
  if (!jump) return tryNodes();
  const atJump = await tryLogin(JUMP_HOST, jump, { user: jump.user, key });
  let gate: LoggedInConnection | undefined;
  try {
    gate = await logInOverSsh(jump, { user: jump.user, key: keyForJump }, LOGIN_OPTIONS);
    return [atJump, ...(await tryNodes(gate))];
  } catch (error) {
    const why = explainInitError(error);
    return [atJump, ...hostsOf(shell).map(([where]) => ({ where, state: 'unknown' as const, why }))];
  } finally {
    gate?.drop();
  }
}

async function tryLogin(
  where: string,
  host: SshHost,
  login: { readonly user: string; readonly key: string },
  gate?: LoggedInConnection,
): Promise<SecretTrial> {
  try {
    const through = gate && (await tunnelTo(host).open(gate));
    (await logInOverSsh(host, login, { ...LOGIN_OPTIONS, through })).drop();
    return { where, state: 'accepted' };
  } catch (error) {
    const isRefused = error instanceof SshConnectionError && error.kind === 'no-privilege';
    return { where, state: isRefused ? 'refused' : 'unknown', why: explainInitError(error) };
  }
}

interface KeyChange {
  readonly key: string;
  readonly old: string | undefined;
  readonly others: 'keep' | 'remove';
}

/** Offers the scripts for these hosts. Somebody who runs them in another way gets the time to do so. */
async function installKey(replacing: Replacing, { key, old, others }: KeyChange, on: readonly SecretTrial[]) {
  const { prompter, run, path } = replacing;
  const shell = shellAt(replacing);
  const { jump } = shell;
  const isWanted = (name: string) => on.some(({ where }) => where === name);
  const does = others === 'keep' ? 'adds the new key beside the old one' : 'puts the new key in place of the old one';
  const offers: RootScript[] = [];
  if (jump && isWanted(JUMP_HOST)) {
    const script = jumpKeyScript(key, old, others);
    offers.push({ script, hosts: new Map([[jump.host, jump.host]]), asAccount: { user: jump.user, port: jump.port } });
  }
  const nodes = new Map(hostsOf(shell).flatMap(([name, { host }]) => (isWanted(name) ? [[name, host] as const] : [])));
  if (nodes.size > 0) offers.push({ script: nodeKeyScript(shell.user, key, others), hosts: nodes });
  for (const offer of offers) {
    const account = offer.asAccount?.user ?? 'root';
    const name = `${others}-old-key-${String(path[1])}-${account}`;
    const rights = offer.asAccount ? '' : `\n${describeKeyRights()}`;
    const help = `\nThe following script ${does}. It must run as ${account} on ${[...offer.hosts.keys()].join(', ')}.${rights}\n\n${offer.script.trimEnd()}`;
    const outcome = await run.rootScripts?.offer(prompter, {
      ...offer,
      name,
      help,
      entry: path.slice(0, 2),
      canBeSkipped: true,
    });
    if (!outcome) prompter.say(help);
    if (!run.canAsk || (outcome && outcome.answer !== 'no')) continue;
    const asks = 'Press Enter when you have run it';
    await prompter.text({ name: `${name}-ran`, asks, canBeLeft: true, check: async () => undefined });
  }
}

async function obtainKey(replacing: Replacing, question: string): Promise<string> {
  const { prompter, run, file } = replacing;
  // The key waits in this file, so that a script that was printed for it is still right in the next run.
  const waiting = join(dirname(file), `${BOT_KEY_FILE}.new`);
  const check = async (text: string) =>
    isPrivateKey(text) ? whyNotNew(replacing, text) : 'This is no private SSH key without a passphrase.';
  const isBrought = run.flags['secret-file'] !== undefined;
  if (!isBrought && !existsSync(waiting)) writeFileSync(waiting, generateBotKey(), { mode: 0o600, flag: 'wx' });
  const key = isBrought
    ? await prompter.secret({ name: question, asks: 'Private key', check })
    : readFileSync(waiting, 'utf8');
  const problems: (string | undefined)[] = [];
  for (const place of placesSharingSecret(replacing)) problems.push(await addKey({ ...replacing, ...place }, key));
  if (!problems.includes(undefined))
    fail('unavailable', {
      what: 'The SSH key was not replaced, because no node accepts the new one',
      why: problems.join('\n'),
      next: 'run the script above, then type the same again',
    });
  for (const script of findNodeScripts(file)) {
    rmSync(script, { force: true });
    prompter.say(`Deleted ${script}, because that set-up would install the old key again.`);
  }
  rmSync(waiting, { force: true });
  return key;
}

/** Resolves with why no node of this cluster accepts the key, or with undefined. */
async function addKey(replacing: Replacing, key: string): Promise<string | undefined> {
  const shell = shellAt(replacing);
  const old = usableKey(currentSecret(replacing));
  const lacking = (await tryKey(shell, key, key)).filter((trial) => !old || !isAcceptedTrial(trial));
  await installKey(replacing, { key, old, others: old ? 'keep' : 'remove' }, lacking);
  if (!old && shell.jump)
    replacing.prompter.say(
      `CAUTION: the old key is lost, so its line on the jump host was NOT removed. Delete the earlier line that ends in "bascule" from .ssh/authorized_keys of ${shell.jump.user}@${shell.jump.host}.`,
    );
  return whyNotAccepted((await tryKey(shell, key, key)).filter(({ where }) => where !== JUMP_HOST));
}
