import { PassThrough } from 'node:stream';
import { expect, test } from 'vitest';
import { askByName } from '../../../../src/cli/init/ask-by-name.ts';
import type { InitValues } from '../../../../src/cli/init/flags.ts';
import { createPrompter } from '../../../../src/cli/init/prompter.ts';
import type { Prompter } from '../../../../src/cli/init/types.ts';

/** Without `typed` there is no terminal. */
function prompterWith(flags: InitValues, typed?: string[], saved = new Map<string, string>()) {
  const [input, output] = [new PassThrough(), new PassThrough()];
  const shown: string[] = [];
  output.on('data', (chunk) => {
    shown.push(String(chunk));
    if (String(chunk).endsWith(': ')) setImmediate(() => input.write(`${typed!.shift()}\r`));
  });
  const terminal = typed && ({ input: Object.assign(input, { setRawMode: () => input }), output } as never);
  const answers = {
    get: (name: string) => saved.get(name),
    keep: (name: string, text: string) => void saved.set(name, text),
    forget: () => saved.clear(),
  };
  const prompter = createPrompter({ flags, say: (text) => void shown.push(text), env: {}, terminal, answers });
  return { prompter, saved, shown: () => shown.join('\n') };
}

const joined: string[] = [];
function askForChannel(prompter: Prompter) {
  joined.length = 0;
  const channels = ['devops', 'general'].map((name) => ({ id: `C-${name}`, name }));
  const question = { name: 'slack-channel', asks: 'Which?', sign: '#', absent: 'Invite it.' };
  return askByName(prompter, {
    ...question,
    find: async () => channels,
    fits: async ({ name }) => void joined.push(name),
  });
}

const from = ['non-prod', 'lab'].map((label) => ({ value: label, label }));
const askForServer = (prompter: Prompter) =>
  prompter.choose({ name: 'discord-server', asks: 'Which server?', from, confirmsPart: true });

const refusal = (why: string) => ({ failure: { why: expect.stringContaining(why) } });

test('a script that gives a part of a name is refused, and nothing is joined', async () => {
  const { prompter } = prompterWith({ 'slack-channel': 'ops', 'discord-server': 'prod' });
  await expect(askForChannel(prompter)).rejects.toMatchObject(refusal('If you mean #devops, write that name in full'));
  expect(joined).toEqual([]);
  await expect(askForServer(prompter)).rejects.toMatchObject(refusal('there is no prod'));
  expect(await askForServer(prompterWith({ 'discord-server': 'Non-Prod' }).prompter)).toBe('non-prod');
});

test('a script may name the only Alice by her first name, but not by a part of it', async () => {
  const find = async () => [{ id: 'U1', name: 'Alice Martin', handle: 'amartin' }];
  const ask = (typed: string) =>
    askByName(prompterWith({ 'slack-person': typed }).prompter, {
      ...{ name: 'slack-person', asks: 'Who?', sign: '@', absent: '' },
      find,
    });
  expect((await ask('alice')).id).toBe('U1');
  await expect(ask('ali')).rejects.toMatchObject(refusal('write that name in full'));
});

test('a yes takes the match, and the whole name is saved for a run that goes on later', async () => {
  const { prompter, saved } = prompterWith({}, ['ops', 'yes']);
  expect((await askForChannel(prompter)).name).toBe('devops');
  expect(saved.get('slack-channel')).toBe('#devops');
  expect((await askForChannel(prompterWith({}, [], saved).prompter)).name).toBe('devops');
});

test.each([
  ['after a no', {}, ['ops', 'no', 'yes', 'general']],
  ['after another name', {}, ['ops', 'nowhere', 'yes', 'general']],
  ['to a flag', { 'slack-channel': 'ops' }, ['yes', 'general']],
])('a yes %s confirms nothing', async (_, flags, typed) => {
  await askForChannel(prompterWith(flags, typed).prompter);
  expect(joined).toEqual(['general']);
});

test('a part of a server’s name is confirmed, and Enter declines it', async () => {
  const { prompter, shown } = prompterWith({}, ['prod', '', 'lab']);
  expect(await askForServer(prompter)).toBe('lab');
  expect(shown()).toContain('Do you mean non-prod?');
  expect(await askForServer(prompterWith({}, ['prod', 'y']).prompter)).toBe('non-prod');
});
