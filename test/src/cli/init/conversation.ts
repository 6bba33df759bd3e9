import type { ConfigDraft, InitQuestion, InitStep, Prompter } from '../../../../src/cli/init/types.ts';
import { openConfigDraft } from '../../../../src/cli/init/write-config.ts';
import { openTempFolder } from '../../../support/temp-folder.ts';

/** Answers by the name of the question, in the order in which they are typed: a wrong one is followed by the next. */
export type Typed = Readonly<Record<string, string | boolean | readonly (string | (() => string))[]>>;

/** Somebody at a terminal, with a config in a folder of its own. */
export function openConversation() {
  const { at, put, read } = openTempFolder();
  const file = at('bascule.yaml');
  const env: NodeJS.ProcessEnv = {};
  /** A new process reads the files again. */
  const draft = () => openConfigDraft(file, env, () => undefined);
  return {
    file,
    at,
    put,
    draft,
    config: () => read('bascule.yaml'),
    secrets: () => read('bascule.env'),
    /** What the terminal shows, without the secrets that were typed. */
    async runs(step: InitStep, typed: Typed, on: ConfigDraft = draft()): Promise<string> {
      const shown: string[] = [];
      await step.run(talkThat(typed, shown), on);
      on.save();
      return shown.join('\n');
    },
  };
}

function talkThat(typed: Typed, shown: string[]): Prompter {
  const next = new Map(Object.entries(typed).map(([name, answers]) => [name, [answers].flat()]));
  const take = (name: string, asks: string) => {
    const answer = next.get(name)?.shift();
    if (answer === undefined) throw new Error(`nobody answers ${name}: ${asks}\n${shown.join('\n')}`);
    return typeof answer === 'function' ? answer() : answer;
  };
  const answer = async ({ name, asks, help, check, canBeLeft }: InitQuestion): Promise<string> => {
    if (help) shown.push(help);
    shown.push(asks);
    for (;;) {
      const text = String(take(name, asks));
      if (canBeLeft && text === '') return text;
      const problem = await check(text, false);
      if (problem === undefined) return text;
      shown.push(problem);
    }
  };
  return {
    say: (text) => void shown.push(text),
    text: answer,
    secret: answer,
    async choose({ name, asks, from }) {
      shown.push(asks);
      const wanted = take(name, asks);
      const found = from.find(({ label }) => label === wanted);
      if (!found) throw new Error(`${wanted} is not among ${from.map(({ label }) => label).join(', ')}`);
      return found.value;
    },
    confirm: async ({ name, asks }) => {
      shown.push(asks);
      return take(name, asks) === true;
    },
  };
}
