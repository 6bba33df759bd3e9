import { findProgram } from '../find-program.ts';
import { type AdminLogin, rootLoginArguments, runScriptOnNode, USUAL_SSH_PORT } from '../setup/root-login.ts';
import type { InitValues } from './flags.ts';
import type { Prompter, RootScriptOffer, RootScriptOutcome, RootScripts } from './types.ts';

/** `bascule init` offers to run its scripts on the nodes through the admin's own login, so that nobody has to paste. */

class ScriptsByOwnLogin implements RootScripts {
  readonly #flags: InitValues;
  readonly #usedFlags: Set<string>;
  /** A script runs once on a host. Otherwise each `back` would leave one more token in Proxmox. */
  readonly #outputs = new Map<string, string>();

  constructor(flags: InitValues, usedFlags: Set<string>) {
    this.#flags = flags;
    this.#usedFlags = usedFlags;
  }

  async offer(prompter: Prompter, offer: RootScriptOffer): Promise<RootScriptOutcome> {
    const { name, hosts, canBeSkipped } = offer;
    this.#usedFlags.add('login').add('via');
    const calls = [...hosts.values()].map((host) => `  ssh ${rootLoginArguments(this.#login(host, offer)).join(' ')}`);
    const answers = `yes to run it, or no to paste it yourself${canBeSkipped ? ', or skip to go on without it' : ''}`;
    const typed = await prompter.text({
      name,
      asks: `Run it as root on ${[...hosts.keys()].join(', ')}? Type ${answers}`,
      help: `${offer.help}\n\nIt can run through your own SSH login. ssh may ask for your password:\n\n${calls.join('\n')}`,
      check: async (text, isUnread) => {
        const answer = readAnswer(text);
        if (answer === undefined || (answer === 'skip' && !canBeSkipped)) return `Type ${answers}.`;
        if (answer !== 'yes') return undefined;
        // A yes from an earlier run starts nothing as root. The question is asked again, with what will run.
        if (isUnread && this.#pending(offer).length > 0) return '';
        await this.#run(prompter, offer);
        const failed = this.#pending(offer).map(([label]) => label);
        if (failed.length === 0) return offer.verify?.(this.#printed(offer));
        const orSkip = canBeSkipped && failed.length < hosts.size ? ', or skip to go on with the other nodes' : '';
        return `It FAILED on ${failed.join(', ')}. Fix what stands above, then type yes again${orSkip}.`;
      },
    });
    return { answer: readAnswer(typed) ?? 'no', printed: this.#printed(offer) };
  }

  #login(host: string, { via }: RootScriptOffer): AdminLogin {
    return { user: this.#flags.login ?? 'root', host, port: USUAL_SSH_PORT, via: this.#flags.via ?? via };
  }

  #pending({ hosts, script }: RootScriptOffer): readonly (readonly [string, string])[] {
    return [...hosts].filter(([, host]) => !this.#outputs.has(keyOf(host, script)));
  }

  #printed({ hosts, script }: RootScriptOffer): string {
    return [...hosts.values()].flatMap((host) => this.#outputs.get(keyOf(host, script)) ?? []).join('\n');
  }

  /** Hosts take turns, since ssh may ask for a password. */
  async #run(prompter: Prompter, offer: RootScriptOffer): Promise<void> {
    const { script, printsSecret } = offer;
    const say = (text: string) => prompter.say(text);
    for (const [node, host] of this.#pending(offer)) {
      const output = await runScriptOnNode(node, this.#login(host, offer), script, { say, printsSecret });
      if (output !== undefined) this.#outputs.set(keyOf(host, script), output);
    }
  }
}

/** Nothing is offered where nobody can read the offer, or where the machine has no `ssh`. */
export function rootScriptsFor(flags: InitValues, usedFlags: Set<string>, canAsk: boolean): RootScripts | undefined {
  return canAsk && findProgram('ssh') !== undefined ? new ScriptsByOwnLogin(flags, usedFlags) : undefined;
}

/** Makes the `hosts` of an offer from the address of an API. */
export function hostOfUrl(url: string): ReadonlyMap<string, string> {
  const { hostname } = new URL(url);
  return new Map([[hostname, hostname]]);
}

const keyOf = (host: string, script: string): string => `${host}\n${script}`;

function readAnswer(text: string): RootScriptOutcome['answer'] | undefined {
  if (/^y(es)?$/i.test(text)) return 'yes';
  if (/^no?$/i.test(text)) return 'no';
  return /^skip$/i.test(text) ? 'skip' : undefined;
}
