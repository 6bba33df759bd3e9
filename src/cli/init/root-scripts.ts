import { type AdminSetting, adminSetting } from '../../config/schema-admin.ts';
import { findProgram } from '../find-program.ts';
import {
  type AdminLogin,
  AdminSession,
  findTerminal,
  jumpDestination,
  USUAL_SSH_PORT,
  withLoginOptions,
} from '../setup/root-login.ts';
import type { InitValues } from './flags.ts';
import { readTerminalAnswer } from './terminal-input.ts';
import type { ConfigDraft, Prompter, RootScript, RootScriptOffer, RootScriptOutcome, RootScripts } from './types.ts';

/** `bascule init` offers to run its scripts on the nodes through the admin's own login, so that nobody has to paste. */

/** The admin's SSH login to one cluster or Backup Server. It is remembered under `admin:` once it has worked. */
interface Access {
  readonly session: AdminSession;
  admin: AdminSetting;
  /** A login that was refused is asked for again, unless it has worked on another host. */
  state: 'untried' | 'refused' | 'works';
}

class ScriptsByOwnLogin implements RootScripts {
  readonly #flags: InitValues;
  readonly #usedFlags: Set<string>;
  readonly #draft: ConfigDraft;
  /** A script runs once on a host. Otherwise each `back` would leave one more token in Proxmox. */
  readonly #outputs = new Map<string, string>();
  /** The key is the path of an entry in the config, or the address of a server that is not there yet. */
  readonly #accesses = new Map<string, Access>();

  constructor(flags: InitValues, usedFlags: Set<string>, draft: ConfigDraft) {
    this.#flags = flags;
    this.#usedFlags = usedFlags;
    this.#draft = draft;
  }

  async offer(prompter: Prompter, offer: RootScriptOffer): Promise<RootScriptOutcome> {
    const { name, hosts, canBeSkipped, asAccount } = offer;
    const { admin } = this.#accessFor(offer);
    const known = admin.login === undefined || asAccount ? '' : ` (${describeLogin(admin)})`;
    const answers = `yes to run it, or no to paste it yourself${canBeSkipped ? ', or skip to go on without it' : ''}`;
    const typed = await prompter.text({
      name,
      asks: `Run it as ${asAccount?.user ?? 'root'} on ${[...hosts.keys()].join(', ')}? Type ${answers}`,
      help: `${offer.help}\n\nIt can run through your own SSH login${known}. No password is saved.`,
      check: async (text, isUnread) => {
        const answer = readAnswer(text);
        if (answer === undefined || (answer === 'skip' && !canBeSkipped)) return `Type ${answers}.`;
        if (answer !== 'yes') return undefined;
        // A yes from an earlier run starts nothing as root. The question is asked again, with what will run.
        if (isUnread && this.#pending(offer).length > 0) return '';
        if (!(await this.#runPending(prompter, offer))) return 'Nothing was run.';
        const failed = this.#pending(offer).map(([label]) => label);
        if (failed.length === 0) return offer.verify?.(this.#printed(offer));
        const orSkip = canBeSkipped && failed.length < hosts.size ? ', or skip to go on with the other nodes' : '';
        const mayChange = this.#accessFor(offer).state === 'refused' ? ' You can then name another login.' : '';
        return `It FAILED on ${failed.join(', ')}. Fix what stands above, then type yes again${orSkip}.${mayChange}`;
      },
    });
    return { answer: readAnswer(typed) ?? 'no', printed: this.#printed(offer) };
  }

  async run(prompter: Prompter, script: RootScript) {
    await this.#runPending(prompter, script);
    return { printed: this.#printed(script), failed: this.#pending(script).map(([label]) => label) };
  }

  rememberLogin(url: string, entry: readonly string[]): void {
    // A Backup Server may run on a node, and has then been reached with the login of that cluster.
    const cluster = this.#entryOf({ hosts: hostOfUrl(url) })?.join('/') ?? '';
    const access = this.#accesses.get(new URL(url).hostname) ?? this.#accesses.get(cluster);
    if (!access) return;
    this.#accesses.set(entry.join('/'), access);
    this.#save(access, entry);
  }

  #save({ admin, state }: Access, entry: readonly string[]): void {
    if (state !== 'works') return;
    for (const [key, value] of Object.entries(admin))
      if (this.#text([...entry, 'admin', key]) !== value) this.#draft.set([...entry, 'admin', key], value);
  }

  #text(path: readonly string[]): string | undefined {
    return this.#draft.reveal(this.#draft.get(path));
  }

  #pathsBelow(...path: readonly string[]): readonly (readonly string[])[] {
    return Object.keys(this.#draft.get(path) ?? {}).map((name) => [...path, name]);
  }

  #sshHostAt(path: readonly string[]): AdminLogin {
    const port = Number(this.#draft.get([...path, 'port']) ?? USUAL_SSH_PORT);
    return { user: this.#text([...path, 'user']) ?? '', host: this.#text([...path, 'host']) ?? '', port };
  }

  #sshHostsOf(entry: readonly string[]) {
    const paths = ['nodes', 'copyHosts'].flatMap((list) => this.#pathsBelow(...entry, 'shell', list));
    return paths.map((path) => ({ name: path.at(-1), ...this.#sshHostAt(path) }));
  }

  /** Clusters behind different jump hosts may share an address. Then none of them is guessed. */
  #entryOf({ entry, hosts }: Pick<RootScript, 'entry' | 'hosts'>): readonly string[] | undefined {
    if (entry) return entry;
    const hasHost = (path: readonly string[]) => {
      const urls = [this.#draft.get([...path, 'urls']), this.#draft.get([...path, 'url'])].flat();
      const apiHosts = urls.map((url) => URL.parse(this.#draft.reveal(url) ?? '')?.hostname);
      const known = [...apiHosts, ...this.#sshHostsOf(path).map(({ host }) => host)];
      return [...hosts.values()].some((host) => known.includes(host));
    };
    const clusters = this.#pathsBelow('clusters').filter(hasHost);
    const found = clusters.length > 0 ? clusters : this.#pathsBelow('pbs').filter(hasHost);
    return found.length === 1 ? found[0] : found.find(([, name]) => name === this.#flags.cluster);
  }

  #accessFor(script: RootScript): Access {
    this.#usedFlags.add('login').add('via');
    const entry = this.#entryOf(script);
    const key = entry?.join('/') ?? [...script.hosts.values()].join();
    const saved = entry && {
      login: this.#text([...entry, 'admin', 'login']),
      via: this.#text([...entry, 'admin', 'via']),
    };
    // A setting that is not valid is asked for, and the answer replaces it.
    const admin = withLoginOptions(adminSetting.safeParse(saved).data, this.#flags);
    const access = this.#accesses.get(key) ?? { session: new AdminSession(), admin, state: 'untried' };
    this.#accesses.set(key, access);
    return access;
  }

  #loginTo(label: string, host: string, script: RootScript): AdminLogin {
    if (script.asAccount) return { user: script.asAccount.user, host, port: script.asAccount.port };
    const { admin } = this.#accessFor(script);
    const entry = this.#entryOf(script);
    const atAddress = entry ? this.#sshHostsOf(entry).filter((node) => node.host === host) : [];
    const port = (atAddress.find(({ name }) => name === label) ?? atAddress[0])?.port ?? USUAL_SSH_PORT;
    const jump = entry && this.#sshHostAt([...entry, 'shell', 'jump']);
    const via = admin.via ?? script.via ?? (jump?.host ? jumpDestination(jump) : undefined);
    return { user: admin.login ?? 'root', host, port, via };
  }

  #pending({ hosts, script }: RootScript): readonly (readonly [string, string])[] {
    return [...hosts].filter((host) => !this.#outputs.has(keyOf(host, script)));
  }

  #printed({ hosts, script }: RootScript): string {
    return [...hosts].flatMap((host) => this.#outputs.get(keyOf(host, script)) ?? []).join('\n');
  }

  /** Resolves false if the person has typed `back` instead of a login. */
  async #runPending(prompter: Prompter, wanted: RootScript): Promise<boolean> {
    const access = this.#accessFor(wanted);
    const pending = this.#pending(wanted);
    const withoutRoot = wanted.asAccount !== undefined;
    if (pending.length > 0 && !withoutRoot && (access.admin.login === undefined || access.state === 'refused')) {
      const admin = await askForLogin(prompter, access.admin);
      if (!admin) return false;
      Object.assign(access, { admin, state: 'untried' });
    }
    const options = { say: (text: string) => prompter.say(text), printsSecret: wanted.printsSecret, withoutRoot };
    for (const [label, host] of pending) {
      const result = await access.session.run(label, this.#loginTo(label, host, wanted), wanted.script, options);
      if (result.state === 'done') this.#outputs.set(keyOf([label, host], wanted.script), result.printed);
      if (!withoutRoot && access.state !== 'works') access.state = result.state === 'done' ? 'works' : 'refused';
    }
    const entry = this.#entryOf(wanted);
    if (entry) this.#save(access, entry);
    return true;
  }
}

const describeLogin = ({ login = 'root', via }: AdminSetting): string => (via ? `${login} via ${via}` : login);

/** This question is part of the yes before it, so it is not among the answers that `back` goes through. */
async function askForLogin(prompter: Prompter, before: AdminSetting): Promise<AdminSetting | undefined> {
  const terminal = findTerminal();
  if (!terminal) throw new Error('a login was asked for without a terminal');
  for (;;) {
    prompter.say(
      '\nName root, or an account that may use sudo. With a jump host, write alice via alice@gate.example.org',
    );
    const typed = (await readTerminalAnswer(terminal, `Your SSH login (Enter for ${describeLogin(before)}): `)).trim();
    if (typed.toLowerCase() === 'back') return undefined;
    const [login, via = before.via] = (typed || describeLogin(before)).split(/\s+(?:--)?via\s+/i);
    const { data } = adminSetting.safeParse({ login, via });
    if (data) return data;
    prompter.say('That is not an account name, or not a jump host.');
  }
}

/** Without a terminal, or on a machine without `ssh`, `init` never logs in as root. */
export function rootScriptsFor(
  flags: InitValues,
  usedFlags: Set<string>,
  canAsk: boolean,
  draft: ConfigDraft,
): RootScripts | undefined {
  return canAsk && findProgram('ssh') !== undefined ? new ScriptsByOwnLogin(flags, usedFlags, draft) : undefined;
}

/** Makes the `hosts` of an offer from the address of an API. */
export function hostOfUrl(url: string): ReadonlyMap<string, string> {
  const { hostname } = new URL(url);
  return new Map([[hostname, hostname]]);
}

const keyOf = (host: readonly [string, string], script: string): string => [...host, script].join('\n');

function readAnswer(text: string): RootScriptOutcome['answer'] | undefined {
  if (/^y(es)?$/i.test(text)) return 'yes';
  if (/^no?$/i.test(text)) return 'no';
  return /^skip$/i.test(text) ? 'skip' : undefined;
}
