import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { commands } from '../../../handlers/index.ts';
import { sharedOptions } from '../../../handlers/options/index.ts';
import { parseCommandText } from '../../../src/commands/parse.ts';
import { makeRegistry } from '../../../src/commands/registry.ts';
import { nextStep, worded } from '../../../src/core/alerts/advice.ts';
import type { CardWithOffers } from '../../../src/core/commands/command.ts';
import { Failed, failure } from '../../../src/core/failure.ts';
import { makeLog } from '../../../src/core/log.ts';
import { goBackAdvice } from '../../../src/core/old-disks/offers.ts';
import { initStepsFor } from '../../../src/core/site/init-steps.ts';
import { aside, cardText, cardTextAsString, commandText } from '../../../src/core/text/card-text.ts';
import { takeOutBlocks } from '../../../src/core/text/folded.ts';
import { guestPart } from '../../../src/core/text/parts.ts';
import { bodyOf } from '../../../src/incidents/news-text.ts';
import { visibleIncident } from '../../../src/incidents/visible-incident.ts';
import { ClusterSetups, type ClusterSetupsParts } from '../../../src/messages/cluster-setups.ts';
import { cardWithPrefix } from '../../../src/messages/command-prefix.ts';
import { failureCard } from '../../../src/requests/refusal-cards.ts';

/** Cards are rewritten for a bot that only watches, and whose cluster may not even answer. */

const registry = makeRegistry(commands, ['home'], sharedOptions);

function watching(
  answers = true,
  seenGuest: ClusterSetupsParts['seenGuest'] = (_cluster, vmid) => ({ node: 'a', type: vmid < 200 ? 'lxc' : 'qemu' }),
): ClusterSetups {
  const answer = (value: unknown) => async () => {
    if (answers) return value;
    throw new Failed(failure('unavailable', { what: 'Not read', why: 'no answer', next: '', sent: 'no' }));
  };
  const reader = {
    permissions: answer(new Map([['/', new Set(['Sys.Audit'])]])),
    replicationJobs: answer([{ id: '103-0', guest: 103, target: 'b', disabled: false }]),
    nodes: answer([{ name: 'a' }, { name: 'b' }]),
    ceph: answer({}),
    backupJobs: answer([]),
    haSetup: answer({ kind: 'rules', rules: [] }),
  };
  return new ClusterSetups({
    config: { readonly: true, clusters: {} },
    clusters: new Map([['home', { reader: () => reader as never }]]),
    ssh: new Map(),
    commands: registry.commands,
    clock: Date,
    log: makeLog('silent'),
    seenGuest,
  });
}

const fit = (more: Partial<CardWithOffers>, setups = watching()) =>
  setups.fit<CardWithOffers>('home', { title: 'Trouble', tone: 'bad', ...more });

function buttonFor(line: string) {
  const { command, options } = parseCommandText(line, registry, () => undefined, '');
  return { label: 'Do it', command: command.name, options };
}

describe('every command that needs a step of init', () => {
  const needy = commands.filter((command) => initStepsFor(command).length > 0);

  test('says how to do it by hand, unless it is about something that only the bot has', () => {
    const onlyTheBots = /^(alert|person|proxy|rules|ssh) |^(factor reset|backup test|file undo|snapshot keep)$/;
    expect(needy.filter(({ name, byHand }) => !byHand && !onlyTheBots.test(name)).map(({ name }) => name)).toEqual([]);
  });

  test('leaves no button and no step on a card, but lines that a shell can read and one way to allow it', async () => {
    const scripts: string[] = [];
    for (const example of needy.flatMap(({ examples }) => examples)) {
      const button = buttonFor(example);
      const card = await fit({ lines: [commandText(button.command, button.options)], offers: [button] });
      const text = [...card.lines!.map(cardTextAsString), ...(card.code ?? [])].join('\n');
      expect(card.offers, example).toEqual([]);
      expect(text, example).not.toMatch(/\{root\}|undefined|\[object/);
      expect(text.match(/^To allow .* bascule init --/gm), example).toHaveLength(1);
      scripts.push(...(card.code ?? []));
    }
    expect(spawnSync('sh', ['-n'], { input: scripts.join('\n'), encoding: 'utf8' })).toMatchObject({ status: 0 });
  });
});

test.each([
  ['replication run 103', 'a', 'pvesr schedule-now 103-0'],
  ['replication add 103 c', 'a', 'pvesr create-local-job 103-1 c'],
  ['replication remove 103-0', 'any node that is up', 'pvesr delete 103-0'],
  ['ha set 200 state:stopped', 'any node that is up', 'ha-manager set vm:200 --state stopped'],
  ['ha set 103 failback:yes', 'any node that is up', 'ha-manager set ct:103 --failback 1'],
  ['node return b', 'any node that is up', 'ha-manager crm-command node-maintenance disable b'],
  ['vm resize 200 disk:+20G volume:scsi1', 'a', 'qm disk resize 200 scsi1 +20G'],
  ['ct resize 103 memory:4G cores:2', 'a', 'pct set 103 --cores 2 --memory 4096'],
  ['ct resize 103 disk:1536M volume:/srv', 'a', 'pct resize 103 DISK 1536M'],
  ['ct migrate 103 b', 'a', 'pct migrate 103 b --restart'],
  ['snapshot delete 200 snapshot:old', 'a', 'qm delsnapshot 200 old'],
  ['ct unlock 103', 'a', 'pct unlock 103'],
  ['service restart 103 nginx', 'a', 'pct exec 103 -- systemctl restart nginx'],
  ['service restart 200 nginx', 'a', 'qm guest exec 200 -- systemctl restart nginx'],
])('%s is typed on %s as %s', async (command, node, line) => {
  const lines = (await fit({ offers: [buttonFor(command)] })).code![0]!.split('\n');
  expect(lines[0]).toContain(`as root on ${node}:`);
  expect(lines.at(-1)).toBe(line);
});

test.each([
  [
    'Next: copy it, then enable replication 103-0 by hand',
    cardText`Next: copy it, then ${commandText('replication enable', { job: '103-0' })}`,
  ],
  ['end the maintenance of b by hand', commandText('node return', { node: 'b' }, 'bare')],
  ['add the guests to a backup job in Proxmox, Datacenter → Backup', commandText('backup cover')],
  ['Next: pct enter 103', cardText`Next: ${aside`${commandText('ssh grant', { vmid: 103 })}, or `}pct enter 103`],
  ['{root}backup list', commandText('backup list')],
])('a line with a command becomes “%s”', async (shown, written) => {
  expect(cardTextAsString((await fit({ lines: [written] })).lines![0]!)).toBe(shown);
});

const goBack = goBackAdvice({ vmid: 205, type: 'qemu', node: 'b' });

test.each([
  ['the next step keeps its words', nextStep(goBack), ['Next: start 205 from its old disks.']],
  ['another line goes', goBack.says, []],
])('where a command has no way by hand, %s', async (_name, line, kept) => {
  const card = await fit({ lines: [line], offers: [goBack.command] }, watching(false));
  expect(card.lines!.map(cardTextAsString)).toEqual([...kept, expect.stringMatching(/^To allow .*recover in chat/)]);
});

test('the line for root follows from the fields of a command, whatever its words say', async () => {
  const { code } = await fit({
    lines: [['Blah ', { ...buttonFor('ct start 103'), says: '{root}ct destroy 104', vmids: [103] }]],
  });
  expect(code).toEqual(['# Start 103, as root on a:\npct start 103']);
});

test('the step of a refusal is fitted too, unless it was replaced by other words', async () => {
  const refusal = failure('conflict', { what: 'Not read', why: '', next: commandText('ct start', { vmid: 103 }) });
  expect((await fit(failureCard(refusal))).code?.[0]).toContain('pct start 103');
  expect((await fit(failureCard({ ...refusal, next: 'wait' }))).lines?.map(cardTextAsString)).toEqual(['Next: wait']);
});

test('a footer loses its hint, and the card gains nothing for it', async () => {
  const card = await fit({ hints: ['ssh grant', 'ssh keys', 'ssh extend'].map((name) => commandText(name)) });
  expect(cardWithPrefix(card, '/pve ').footer).toBe('/pve ssh keys');
  expect(card.lines).toBeUndefined();
});

test('while Proxmox does not answer, a line that needs nothing of it is still there, and none is guessed', async () => {
  const offers = [buttonFor('replication disable 103-0'), buttonFor('ct recover 103')];
  const { code } = await fit({ offers }, watching(false));
  expect(code).toEqual(['# Disable replication 103-0, as root on any node that is up:\npvesr disable 103-0']);
});

test('an option that only looks like one gets into no line', async () => {
  const offers = [{ label: 'Do it', command: 'node reboot', options: { node: 'a\nrm -rf /' } }];
  expect((await fit({ offers })).code?.join()).not.toContain('rm');
});

test.each(['Next: /pve ct destroy 103', 'Then {root}ct destroy vmid:103', 'Snoozed by Oscar: I will /ct stop 103'])(
  'the words “%s” stay as they are, and give no line for root',
  async (words) => {
    const { lines, code } = await fit({ lines: [words], offers: [buttonFor('rules fix 103')] });
    expect([lines?.[0], code]).toEqual([words, undefined]);
  },
);

test('a card that cannot be rewritten is shown as it is', async () => {
  const setups = watching(undefined, () => {
    throw new Error('broken');
  });
  const offers = [buttonFor('ct start 103')];
  expect((await fit({ offers }, setups)).offers).toEqual(offers);
});

test('the step that restricts a guest under HA names its nodes', async () => {
  const { lines } = await fit({ offers: [buttonFor('ha set 103 nodes:a,b strict:yes')] });
  expect(lines).toContain('By hand: allow 103 only on a and b in Proxmox, Datacenter → HA');
});

test('the line that allows a failback says what the move overwrites', async () => {
  expect((await fit({ offers: [buttonFor('ha set 103 failback:yes')] })).code?.[0]).toContain('overwrites the disks');
  expect((await fit({ offers: [buttonFor('ha set 103 failback:no')] })).code?.[0]).not.toContain('overwrites');
});

test('whatever makes buttons of offers fits its card first', () => {
  const source = join(import.meta.dirname, '../../../src');
  const files = readdirSync(source, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.ts'));
  const texts = files.map((name) => ({ name, text: readFileSync(join(source, name), 'utf8') }));
  // The file that defines `storeOfferButtons` stores for its callers, so it is they who must fit.
  const makers = texts
    .filter(({ text }) => /\.saveOffers\(|storeOfferButtons\(/.test(text))
    .filter(({ text }) => !text.includes('function storeOfferButtons('));
  expect(makers.length).toBeGreaterThan(0);
  expect(makers.filter(({ text }) => !text.includes('.fit(')).map(({ name }) => name)).toEqual([]);
});

test('somebody who may not see a guest gets no line about it from the buttons of an alert', () => {
  const offers = [buttonFor('replication enable 103-0'), buttonFor('replication enable 104-0')];
  const news = {
    kind: 'failover-cleanup',
    severity: 'warning',
    phase: 'opens',
    incident: 'failover/b',
    ...worded('Left'),
    offers,
  };
  const sight = { isLimited: true, hidden: new Map([[104, 'secret']]), hides: (vmid: number) => vmid === 104 };
  expect(visibleIncident({ news: [news] } as never, sight as never)?.news[0]?.offers).toEqual([offers[0]]);
});

test('no alert or notice names in plain words a command that a set-up may refuse', () => {
  const needy = commands.filter((command) => initStepsFor(command).length > 0).map(({ name }) => name);
  const folders = ['src/monitoring', 'src/incidents', 'src/schedules', 'handlers/schedules'];
  const cwd = join(import.meta.dirname, '../../..');
  const found = spawnSync('grep', ['-rE', `root[}](${needy.join('|')})`, ...folders], { cwd, encoding: 'utf8' });
  expect(found).toMatchObject({ stdout: '', status: 1 });
});

describe('on a card about trouble', () => {
  const start = (vmid: number) => ({ ...buttonFor(`ct start ${vmid}`), style: 'primary' as const });

  test('root’s lines for the next step are one block, and those of other buttons are in Details', async () => {
    const card = await fit({ offers: [start(101), start(102), buttonFor('replication disable 103-0')] });
    expect(card.code).toEqual([expect.stringMatching(/pct start 101\n# .*\npct start 102$/)]);
    expect(takeOutBlocks(card.lines ?? []).code).toEqual([expect.stringContaining('pvesr disable 103-0')]);
  });

  test('the blocks of a step that the bot cannot take leave Details', async () => {
    const shell = [101, 102].map((vmid) => [guestPart({ vmid }, `pvesm free ${vmid}`)]);
    const says = cardText`delete them with ${commandText('disk remove', { vmid: 101 })}`;
    const lines = bodyOf(worded('Old disks', [], { id: 'free', says, needs: [], shell, isShellInDetails: true }));
    expect((await fit({ lines })).code).toEqual(['pvesm free 101\npvesm free 102']);
  });
});
