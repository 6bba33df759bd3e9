import { expect, onTestFinished, test } from 'vitest';
import { lastNightOf } from '../../../adapters/simulator/cluster/demo-past.ts';
import { ManualClock, SITE_WORLDS } from '../../../adapters/simulator/index.ts';
import { DAY, HOUR, MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import { BEGINNING, StoryWorld } from '../../fuzz/outages/story-world.ts';
import { textOf } from '../../src/incidents/alerts-without-chat.ts';
import { type Client, openTestClient } from '../../support/fakes/simulator-client.ts';

const ROOT = 'root@pam!root';
const TEAM_CHANNEL = 'C0000000CI';

/** Other programs use the API beside the bot. The clock jumps from one event to the next, so that a week costs little. */
class SharedSite extends StoryWorld {
  readonly interventions = [];
  readonly #client: Client;

  constructor(client: Client, clock: ManualClock) {
    super(client.simulator, clock, { hasWebhooks: false, onlyWatches: true });
    this.#client = client;
  }

  async calls(method: string, path: string, params = {}): Promise<void> {
    const { data, reason } = await this.#client.call(method, path, params, { token: ROOT });
    expect(reason).toBe('OK');
    const exit = () => this.simulator.tasks.find(data)?.exitstatus;
    await this.passesUntil(() => exit() !== undefined, 5 * MINUTE);
    expect(exit()).toBe('OK');
  }

  pathOf(vmid: number): string {
    const { node, kind } = this.simulator.world.guest(vmid)!;
    return `/nodes/${node}/${kind}/${vmid}`;
  }

  async looks(): Promise<void> {
    await this.clock.advance(toMs(MINUTE));
    await this.poll();
    await this.running.bot.incidents.tick();
    await this.running.bot.outbox.settled();
  }

  /** Runs the night's backups, and returns the reports of the morning. */
  async sleeps() {
    const before = this.channel.messages.length;
    await this.clock.jump(toMs(DAY - ((this.now() - 3 * HOUR) % DAY)));
    for (const job of this.simulator.world.state.backupJobs.values()) this.simulator.backupJobs.runOnAll(job);
    await this.looks();
    await this.clock.jump(toMs(5 * HOUR));
    await this.looks();
    const reports = this.channel.messages.slice(before).filter(({ key }) => key.startsWith('digest/'));
    const [all, team] = [false, true].map((isTeam) => reports.find(({ key }) => key.includes(TEAM_CHANNEL) === isTeam));
    return { all: all!.card, team: team!.card };
  }

  protected async tick(): Promise<void> {
    await this.clock.advance(toMs(1));
    await this.runTriggers();
  }
}

test.each(['one-host', 'two-nodes'] as const)(
  'a busy week beside Terraform, Veeam and a balancer raises no alert until a guest is forgotten: %s',
  async (name) => {
    const spec = structuredClone(SITE_WORLDS[name]());
    Object.assign(spec, { replication: [] });
    Object.assign(spec.backupJobs![0]!, { vmid: '102,103,104,105' });
    for (const guest of spec.guests!.filter(({ vmid }) => vmid < 102)) Object.assign(guest, { tags: 'ignore-backup' });
    const clock = new ManualClock(BEGINNING);
    const site = new SharedSite(await openTestClient({ world: spec, clock, speed: 1, taskMs: toMs(2) }), clock);
    onTestFinished(() => site.close());
    const { alerts, systems } = site.config.clusters['off']!;
    alerts.push({ ...alerts[0]!, slack: TEAM_CHANNEL, tags: ['ci'], kinds: ['ct-created'], severity: 'notice' });
    systems.byTag = { ci: { ignore: ['backup'] } };
    const { nodes, backups, world } = site.simulator;
    backups.addRunOfEachJob(lastNightOf(world));
    const creates = (vmid: number, settings: object) =>
      site.calls('POST', `/nodes/${nodes[0]}/qemu`, { vmid, scsi0: `${spec.storages[1]!.id}:1`, ...settings });
    const destroys = (vmid: number) => site.calls('DELETE', site.pathOf(vmid));
    await creates(200, { name: 'image', tags: 'ci' });
    await creates(201, { name: 'stage-0', tags: 'ci' });
    await site.startBot();
    await site.looks();

    for (let day = 1; day <= 7; day++) {
      await destroys(201);
      await site.calls('POST', `${site.pathOf(200)}/clone`, { newid: 201, name: `stage-${day}` });
      await creates(300, { name: 'build' });
      await site.looks();
      await destroys(300);
      await site.calls('POST', `${site.pathOf(201)}/snapshot`, { snapname: 'veeam' });
      await site.calls('DELETE', `${site.pathOf(201)}/snapshot/veeam`);
      if (nodes[1]) await site.calls('POST', `${site.pathOf(201)}/migrate`, { target: nodes[1] });
      await site.looks();

      const { all, team } = await site.sleeps();
      const named = [
        `Destroyed outside Bascule by ${ROOT}: 201 stage-${day - 1}`,
        `Created outside Bascule by ${ROOT}: 201 stage-${day}`,
      ].join('\n');
      expect(textOf(all)).toContain(`${named}\nCreated outside Bascule and already destroyed: 1 guest`);
      expect(textOf(all)).toContain('tag ignore-backup');
      expect(all.tone, textOf(all)).toBe('good');
      expect(textOf(team)).toContain(named);
      expect(textOf(team)).not.toContain('already destroyed');
    }
    expect(await site.running.store.incidents({})).toEqual([]);

    await creates(106, { name: 'payroll' });
    await site.looks();
    const { all, team } = await site.sleeps();
    expect(textOf(all)).toContain(`by ${ROOT}: 106 payroll`);
    expect(textOf(team)).not.toContain('106');
    await site.sleeps();
    const cards = site.channel.messages.filter(({ key }) => key.startsWith('incident/'));
    expect(cards.map(({ card }) => card.title)).toEqual(['1 guest has no backup job: 106 payroll']);
  },
);
