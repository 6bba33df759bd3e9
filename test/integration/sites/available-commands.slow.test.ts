import { afterEach, expect, test, vi } from 'vitest';
import { homeLabWorld } from '../../../adapters/simulator/cluster/site-worlds.ts';
import { commands } from '../../../handlers/index.ts';
import { connectClusters } from '../../../src/app.ts';
import { offCommandFindings } from '../../../src/cli/doctor/unavailable-commands.ts';
import { withNodes } from '../../../src/cli/doctor/with-cluster.ts';
import { systemClock } from '../../../src/core/clock.ts';
import { shownCommandName } from '../../../src/core/commands/command.ts';
import { makeLog } from '../../../src/core/log.ts';
import { cardTextAsString } from '../../../src/core/text/card-text.ts';
import { isVerb } from '../../../src/core/verbs/index.ts';
import { ClusterSetups } from '../../../src/messages/cluster-setups.ts';
import { OPS, PEOPLE, type World, type WorldOptions } from '../../support/fakes/bot-world.ts';
import { atDiscord } from '../../support/fakes/discord-people.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { startDiscord } from '../../support/platforms/discord.ts';

/** What `doctor` and `help` say of each command is held against what the bot does when somebody types it. */

let world: World;
afterEach(() => vi.restoreAllMocks());

/** All that the bot posts until it has handled the line. */
async function answer(line: string): Promise<string> {
  const messages = () => world.slack.messages(OPS, { as: PEOPLE.alice.slack });
  const before = messages().length;
  const received = vi.spyOn(world.bot.receiver, 'command');
  await world.alice.says(line);
  await expect.poll(() => received.mock.results.length, { interval: 5 }).toBe(1);
  await received.mock.results[0]!.value;
  received.mockRestore();
  await world.settled();
  return messages()
    .slice(before)
    .map((message) => world.slack.visibleText(message))
    .join('\n');
}

/** The remedy of each command that `doctor` calls off. */
async function offByDoctor(): Promise<ReadonlyMap<string, string | undefined>> {
  const { config } = world;
  const connection = connectClusters(config, systemClock, makeLog('silent'))[0]!;
  const { shell } = config.clusters['off']!;
  const findings = await (shell
    ? withNodes('off', shell, (nodes) => offCommandFindings(config, connection, nodes))
    : offCommandFindings(config, connection));
  await connection.close();
  const namesIn = (about: string) => about.replace('off: ', '').split(', ');
  return new Map(
    findings.flatMap(({ about, remedy }) =>
      namesIn(about).map((name) => [name, remedy && cardTextAsString(remedy)] as const),
    ),
  );
}

const BLAMES_THE_SETUP =
  /NOT POSSIBLE|pveum|bascule (init|setup)|bot has no node account|only one node|no Ceph|config (names|has) no/;

interface Site {
  readonly options: WorldOptions;
  readonly forbids?: string;
  readonly fit?: (line: string) => string;
  readonly remedies: Readonly<Record<string, string>>;
}

const SITES: Record<string, Site> = {
  'a cluster with SSH access whose nodes forbid a verb': {
    options: { ssh: true },
    forbids: 'update.check',
    remedies: {
      'snapshot rollback': 'pveum role add BasculeRollback --privs',
      'node log': 'pveum role add BasculeLog --privs Sys.Audit,Sys.Syslog',
      'vm create': 'house.vm',
      'proxy list': 'house.proxy',
      'ceph noout': 'Ceph',
      'service log': 'house.units',
      'update check': '--verbs update.check',
    },
  },
  'a single node without SSH access': {
    options: {
      github: true,
      simulator: { world: homeLabWorld() },
      cluster: { house: { ct: { storage: 'local-lvm', address: 'dhcp', template: 'debian-12-standard' } } },
    },
    fit: (line) =>
      line
        .replaceAll(/ovh\d/g, 'pve')
        .replaceAll(/\b20\d\b/g, '105')
        .replaceAll(/\b1[12]\d\b/g, '103'),
    remedies: { 'ct migrate': 'adds a node', 'replication add': 'adds a node', 'ssh grant': 'bascule init --ssh' },
  },
  'a bot that only watches': {
    options: { token: 'bascule@pve!watch', cluster: { readonly: true } },
    remedies: {
      'node log': 'Sys.Syslog',
      'ct start': 'bascule init --changes',
      'snapshot rollback': 'bascule init --changes',
    },
  },
};

test.each(Object.entries(SITES))(
  'doctor, help and the refusal agree about every command: %s',
  async (_, { options, forbids, fit = (line: string) => line, remedies }) => {
    world = await openTestWorld({ automations: [], ...options });
    for (const node of forbids ? world.simulator.nodes : []) {
      const agent = world.simulator.nodeProgram(node);
      agent.config = { ...agent.config!, verbs: agent.config!.verbs.filter((verb) => verb !== forbids) };
    }
    const off = await offByDoctor();
    for (const [name, remedy] of Object.entries(remedies)) expect(off.get(name), name).toContain(remedy);
    // Help waits only briefly for the nodes.
    const lastOff = Object.keys(remedies).at(-1)!;
    await expect.poll(() => answer(`help ${lastOff}`), { interval: 500 }).toContain('Not available');
    const [tasks = ''] = (await answer('help all')).split(/Not the same|Not available here/);
    const listed = tasks.split(/\n|: |, /);

    // These work on what the bot has granted. Nobody has access here, so their refusals point to `ssh grant`.
    const aboutGrants = ['ssh keep', 'ssh sync', 'ssh revoke'];
    const wrong: string[] = [];
    const waiting = async () => (await world.store.requests({ states: ['waiting'] }))[0];
    for (const command of commands.filter((each) => !('switchMode' in each) && each.name !== 'help')) {
      const name = shownCommandName(command);
      const line = fit(command.examples[0]!);
      const isListed = listed.includes(name) || (/^(ct|vm) /.test(name) && listed.includes(name.slice(3)));
      if (off.has(name) && isListed) wrong.push(`${name} is off, but help lists it`);
      let said = await answer(line);
      if (off.has(name)) {
        const planExplains = typeof command.needsSsh === 'object' && command.needsSsh.planExplains;
        if (!planExplains && !/NOT POSSIBLE|No container with|Sys\.Syslog/.test(said))
          wrong.push(`${line} is off, but: ${said}`);
        // The early refusal must hold back nothing that would have worked.
        const early = vi.spyOn(ClusterSetups.prototype, 'currentObstacle').mockResolvedValue(undefined);
        said = await answer(line);
        early.mockRestore();
        if (await waiting()) wrong.push(`${line} is off, but can be planned: ${said}`);
      } else if (
        command.risk === 'read' || aboutGrants.includes(name)
          ? /NOT POSSIBLE/.test(said)
          : !(await waiting()) && BLAMES_THE_SETUP.test(said)
      )
        wrong.push(`${line} is on, but: ${said}`);
      const request = await waiting();
      if (request) await answer(`run cancel id:${request.id}`);
    }
    expect(wrong, wrong.join('\n')).toEqual([]);
  },
  300_000,
);

test('the privilege turns rollbacks on at once, and help all is whole on Discord', async ({ onTestFinished }) => {
  const discord = await startDiscord();
  onTestFinished(() => discord.stop());
  world = await openTestWorld({ ssh: true, discord, automations: [] });
  const alice = atDiscord(discord, world)('alice');
  alice.uses('help', { command: 'all' });
  const card = await alice.reads('Commands for alice');
  expect(card).toMatch(
    /^See how things are[\s\S]*About you[\s\S]*task stop ends[\s\S]*Not available here.*snapshot rollback/m,
  );
  expect(await answer('snapshot rollback 103 nothing')).toContain('pveum role add BasculeRollback');
  for (const ugid of ['bascule@pve', 'bascule@pve!operate']) world.simulator.grant(ugid, '/vms', 'BasculeRollback');
  expect(await answer('snapshot rollback 103 nothing')).not.toMatch(BLAMES_THE_SETUP);
});

test('commands name only verbs that the node program has', () => {
  const verbs = commands.flatMap(({ needsSsh }) => (typeof needsSsh === 'object' && needsSsh.verbs) || []);
  expect(verbs.filter((verb) => !isVerb(verb))).toEqual([]);
});
