import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { stringify } from 'yaml';
import {
  SITE_WORLDS,
  type Simulator,
  type SimulatorOptions,
  startSimulator,
} from '../../../adapters/simulator/index.ts';
import { slackManifest } from '../../../adapters/slack/manifest.ts';
import { nodeProgramSha256 } from '../../../adapters/ssh/agent/program.ts';
import { publicKeyOf } from '../../../adapters/ssh/setup-text.ts';
import { commandRegistryFor } from '../../../src/cli/setup/registry.ts';
import { parseCommandText } from '../../../src/commands/parse.ts';
import { QUORUM_OK, RUN_IT } from '../../../src/core/text/common-words.ts';
import { standInForOwnLogin } from '../../src/cli/init/own-login.ts';
import { standInForSystemd } from '../../src/cli/systemd/systemd-stand-ins.ts';
import { withRounds } from '../../support/fakes/replication-rounds.ts';
import { somebody } from '../../support/fakes/somebody.ts';
import { openTerminal } from '../../support/fakes/terminal.ts';
import { startDiscord } from '../../support/platforms/discord.ts';
import { githubPlatform } from '../../support/platforms/github.ts';
import { ed25519 } from '../../support/platforms/github-keys.ts';
import { type FakeSlack, startSlack } from '../../support/platforms/slack.ts';
import { openTempFolder } from '../../support/temp-folder.ts';
import { servePveum } from '../../system/life-cycle/pveum.ts';
import { read } from '../manual/pages.ts';

/** Somebody follows docs/getting-started.md in one terminal, and then types its lines in the chat. */

const PAGE = read('docs/getting-started.md');
const COMMANDS = [...PAGE.matchAll(/```sh\n([^`]+)\n```/g)].flatMap(([, lines]) => lines!.split('\n'));

type Who = 'alice' | 'oscar';

interface SeenMessage {
  readonly text: string;
  /** This is the emoji on Slack, and the colour on Discord. */
  readonly tone: unknown;
  press(label: string): void;
}

interface Workplace {
  /** This leads the bot to the stand-in. */
  readonly config: object;
  readonly questions: readonly (readonly [question: string, answer: string, before?: () => void])[];
  types(line: string): void;
  /** These are the messages in #ops. */
  seenBy(who: Who): readonly SeenMessage[];
}

async function openSlack(): Promise<Workplace & { readonly slack: FakeSlack }> {
  const slack = await startSlack();
  onTestFinished(() => slack.stop());
  slack.clock.freeze();
  slack.world.listed.set('C000OPS', { name: 'ops' });
  slack.install(slackManifest(commandRegistryFor({ clusters: {} }).menu, '/pve', { socket: true }) as never);
  const people = {
    alice: slack.user('U000ALICE', { name: 'alice' }),
    oscar: slack.user('U000OSCAR', { name: 'oscar' }),
  };
  return {
    slack,
    config: { slack: { apiUrl: slack.apiUrl } },
    questions: [
      ['Where do you want to talk to the bot?', 'Slack'],
      ['App-level token', slack.appToken],
      ['Bot token', slack.botToken],
      ['Which channel should get the alerts?', 'ops'],
      ['What is your name in Slack?', 'alice'],
    ],
    types: (line) => void people.alice.says(line, { channel: 'C000OPS' }),
    seenBy: (who) =>
      slack.messages('C000OPS', { as: people[who].id }).map((message) => ({
        text: slack.visibleText(message),
        tone: slack.visibleText(message).split(' ', 1)[0],
        press: (label) => void people[who].clicks(message, label),
      })),
  };
}

async function openDiscord(): Promise<Workplace> {
  const discord = await startDiscord();
  onTestFinished(() => discord.stop());
  discord.world.invited = false;
  const channel = discord.channel('ops');
  const people = { alice: discord.user('alice'), oscar: discord.user('oscar') };
  return {
    config: { discord: { apiUrl: discord.apiUrl } },
    questions: [
      ['Where do you want to talk to the bot?', 'Discord'],
      ['Bot token', discord.token],
      ['Is the bot on your server?', '', () => Object.assign(discord.world, { invited: true })],
      ['Which channel should get the alerts?', 'ops'],
      ['What is your name on Discord?', 'alice'],
    ],
    types(line) {
      // The page says to put each value into its field.
      const registry = commandRegistryFor({ clusters: {} });
      const { command, options } = parseCommandText(line.replace('/pve ', ''), registry, () => undefined, '/pve ');
      people.alice.uses(command.name, options, { channel });
    },
    seenBy: (who) =>
      discord.messages(channel, { as: people[who].id }).map((message) => ({
        text: discord.visibleText(message),
        tone: message.embeds[0]?.['color'],
        press: (label) => void people[who].clicks(message, label),
      })),
  };
}

function grantOptionalRights(simulator: Simulator) {
  for (const id of ['bascule@pve', 'bascule@pve!operate']) {
    simulator.grant(id, '/vms', 'BasculeRollback');
    simulator.grant(id, '/nodes', 'PVESysAdmin');
  }
}

const PATIENCE = { timeout: 30_000 };

async function openSite(chat: Workplace, world?: SimulatorOptions['world']) {
  const place = openTempFolder().folder;
  const ssh = { programSha256: nodeProgramSha256() };
  const simulator = await startSimulator({ taskMs: 20, ownAddresses: true, ssh, ...(world && { world }) });
  onTestFinished(() => simulator.close());
  const github = await githubPlatform(() => Date.now());
  onTestFinished(() => github.close());
  github.person('alice', ed25519('alice'));
  // The folder holds only what the stand-ins need: their addresses, and the one key that the simulator accepts.
  const folder = join(place, 'bot');
  mkdirSync(folder);
  const { apiUrl, webUrl } = github;
  writeFileSync(join(folder, 'bascule.yaml'), stringify({ ...chat.config, github: { apiUrl, webUrl } }));
  writeFileSync(join(folder, 'bascule_ed25519'), simulator.sshKey, { mode: 0o600 });
  const login = standInForOwnLogin(join(place, 'login'), simulator);
  const machine = standInForSystemd(join(place, 'machine'));
  async function startInit(questions: Workplace['questions']) {
    const terminal = openTerminal(['init'], folder, { ...machine, PATH: `${login.bin}:${machine.PATH}` });
    for (const [question, answer, before] of questions) {
      await terminal.sees(question);
      before?.();
      await terminal.answers('', answer);
    }
    await terminal.sees('bascule is ready');
    return terminal;
  }
  return { simulator, folder, login, startInit };
}

function watchChat(chat: Workplace, simulator: Simulator) {
  const screen = () => chat.seenBy('alice').map(({ text }) => text);
  const buttonFor = (who: Who, label: string) => chat.seenBy(who).findLast(({ text }) => text.includes(`[${label}]`));
  const green = () => chat.seenBy('alice').find(({ text }) => text.includes(QUORUM_OK))?.tone;
  const greenCards = () => chat.seenBy('alice').filter(({ tone }) => tone === green());
  // A notification repeats its result, so requests are counted instead of cards.
  const results = () => new Set(greenCards().flatMap(({ text }) => /\w{8}(?= · .* · asked by)/.exec(text) ?? [])).size;
  /** The colleague approves, unless the plan needs only a confirmation. */
  async function carryOut(ask: () => unknown) {
    const before = results();
    await ask();
    const isAsked = () => ((buttonFor('oscar', 'Approve') ?? buttonFor('alice', RUN_IT)) ? 'asked' : screen());
    await expect.poll(isAsked, PATIENCE).toBe('asked');
    const approval = buttonFor('oscar', 'Approve');
    if (approval) approval.press('Approve');
    else buttonFor('alice', RUN_IT)!.press(RUN_IT);
    const hasEnded = () => (results() > before && isAsked() !== 'asked' ? 'ended' : screen());
    await withRounds(simulator, expect.poll(hasEnded, PATIENCE).toBe('ended'));
  }
  return { screen, carryOut };
}

test.each([
  ['Slack', openSlack],
  ['Discord', openDiscord],
])(
  'on %s, three commands and at most 20 answers lead from an empty folder to the five jobs',
  async (_, open) => {
    const chat = await open();
    const { simulator, folder, login, startInit } = await openSite(chat);
    const { screen, carryOut } = watchChat(chat, simulator);

    // test/system/package.test.ts runs the first two.
    expect(COMMANDS).toEqual(['npm ci', 'npm install --global --install-links .', 'bascule init']);
    const questions: Workplace['questions'] = [
      ['Address of any Proxmox node', simulator.urls[0]!],
      ['How much may the bot do?', 'everything'],
      ['Run it as root on', 'yes', () => expect(login.calls()).toEqual([])],
      ['Your SSH login', ''],
      ['Take these?', ''],
      ...chat.questions,
      ['Chat wakes nobody at night.', ''],
      ['Who else may approve changes?', 'oscar'],
      ['Should admins confirm their own changes', ''],
      ['Through which node do people log in to guests?', ''],
      ['Which of these do you allow?', ''],
      // The stand-in for pveum changes nothing. test/system/life-cycle has one that does.
      ['Run it as root on', 'yes', () => grantOptionalRights(simulator)],
      ['Run it as root on ovh1, ovh2, ovh3, ovh4?', 'yes', () => expect(login.calls()).toHaveLength(2)],
      ['Test the backups at night?', ''],
      ['Set up a second factor for', 'n'],
      ['Install the bot as a systemd service', 'n'],
    ];
    const terminal = await startInit(questions);
    expect(questions.length).toBeLessThanOrEqual(20);
    expect(PAGE).toContain(`about ${questions.length} questions`);
    expect(terminal.said()).not.toContain(simulator.token('bascule@pve!operate').split('=')[1]);
    expect(login.calls()).toEqual(
      ['ovh1', 'ovh1', ...simulator.nodes].map((node) => `-l root -- ${login.addressOf(node)} sh`),
    );
    expect(login.scriptOn('ovh4')).toBe(readFileSync(join(folder, 'bascule-node.sh'), 'utf8'));
    expect(login.scriptOn('ovh4')).toContain(publicKeyOf(simulator.sshKey));

    expect(terminal.said()).toContain('(Enter for log rollback)');

    const lineOf = (command: string) => new RegExp(`^/pve ${command}.*`, 'm').exec(PAGE)![0];

    chat.types(lineOf('quorum'));
    await expect.poll(() => screen().join(), PATIENCE).toContain(QUORUM_OK);

    await carryOut(() => chat.types(lineOf('ct create')));
    const { guests, jobs } = simulator.world.state;
    const notes = [...guests.values()].find(({ config }) => config['hostname'] === 'notes')!;
    expect(notes.running).toBe(true);
    const inside = (path: string) => join(simulator.disks.root(notes).change(), path);

    await carryOut(() => chat.types(lineOf('ssh grant')));
    expect(readFileSync(inside('home/alice/.ssh/authorized_keys'), 'utf8')).toContain(ed25519('alice'));

    const targets = () => [...jobs.values()].filter(({ guest }) => guest === notes.vmid).map(({ target }) => target);
    const target = simulator.nodes.find((node) => ![notes.node, ...targets()].includes(node))!;
    await carryOut(() => chat.types(lineOf('replication add').replace('pve2', target)));
    expect(targets()).toContain(target);

    writeFileSync(inside('home/alice/hello.txt'), 'hello\n');
    await carryOut(() => chat.types(lineOf('snapshot create')));
    rmSync(inside('home/alice/hello.txt'));
    await carryOut(() => chat.types(lineOf('file restore')));
    expect(readFileSync(inside('home/alice/hello.txt'), 'utf8')).toBe('hello\n');

    terminal.press('\u0003');
    expect(await terminal.ended).toBe(0);
  },
  300_000,
);

test('after init, a rollback, a log, SSH access to a VM and a drain need no second visit as root', async () => {
  const chat = await openSlack();
  const { simulator, folder, login, startInit } = await openSite(chat, SITE_WORLDS['two-nodes']());
  const { screen, carryOut } = watchChat(chat, simulator);
  const { state } = simulator.world;
  state.guests.get(102)!.config['ide2'] = 'local:iso/installer.iso,media=cdrom';

  // The token gets only what the scripts of init grant. The stand-in is told that its caller is root.
  state.acl = [];
  state.tokens.clear();
  state.users.delete('bascule@pve');
  for (const role of state.roles.keys()) if (role.startsWith('Bascule')) state.roles.delete(role);
  const pveum = (await servePveum(simulator)).replace('$UID', '0');
  for (const name of ['pveum', 'pvesh']) writeFileSync(join(login.bin, '../node', name), pveum);
  function allowWhatTheScriptAllows() {
    const script = readFileSync(join(folder, 'bascule-node-installer.sh'), 'utf8');
    const limits = JSON.parse(/^\{\n {2}".*?^\}$/ms.exec(script)![0]);
    const vms = /perl - \S+ \S+-node.json (\d[\d -]*) <</.exec(script)![1]!.split(' ');
    for (const node of simulator.nodes) simulator.nodeProgram(node).config = { ...limits, vms };
  }
  const terminal = await startInit([
    ['Address of any Proxmox node', simulator.urls[0]!],
    ['How much may the bot do?', 'everything'],
    ['Run it as root on', 'yes'],
    ['Your SSH login', ''],
    ['Take these?', ''],
    ...chat.questions,
    ['Chat wakes nobody at night.', ''],
    ['Who else may approve changes?', 'oscar'],
    ['Should admins confirm their own changes', ''],
    ['Through which node do people log in', ''],
    ['Which of these do you allow?', 'all'],
    ['Run it as root on', 'yes'],
    ['Run it as root on pve1, pve2?', 'yes', allowWhatTheScriptAllows],
    ['Test the backups at night?', ''],
    ['Set up a second factor for', 'n'],
    ['Install the bot as a systemd service', 'n'],
  ]);
  const shows = (text: string) => expect.poll(() => screen().join('\n'), PATIENCE).toContain(text);
  const answers = (line: string, text: string) => {
    chat.types(`/pve ${line}`);
    return shows(text);
  };
  const does = (line: string) => carryOut(() => chat.types(`/pve ${line}`));
  await answers('quorum', QUORUM_OK);

  await does('snapshot create docker before');
  await carryOut(async () => {
    await answers('snapshot rollback docker before', '[Confirm…]');
    await somebody(chat.slack, 'U000ALICE', 'alice', []).confirms('101');
  });
  await answers('node log pve2', 'qmrollback:101');

  await does('ssh grant @alice docker github:alice');
  expect(readFileSync(join(simulator.files(101), 'home/alice/.ssh/authorized_keys'), 'utf8')).toContain(
    ed25519('alice'),
  );

  await answers('node drain pve2', '/pve set vmid:102 cdrom:none. Otherwise, add down:yes');
  await does('set vmid:102 cdrom:none');
  await does('node drain pve2');
  await shows('safe to switch off');
  expect([...state.guests.values()].filter(({ node, running }) => node !== 'pve1' || !running)).toEqual([]);

  terminal.press('\u0003');
  expect(await terminal.ended).toBe(0);
});
