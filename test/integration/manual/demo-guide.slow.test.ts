import { randomUUID } from 'node:crypto';
import { test } from 'vitest';
import type { GuideView } from '../../../adapters/web/index.ts';
import { startDemo } from '../../../src/cli/demo.ts';
import { DEMO_SITES } from '../../../src/cli/demo-sites.ts';
import { BACKUP_FAILED, MONITORING_STARTED, QUORUM_OK, RUN_IT } from '../../../src/core/text/common-words.ts';
import { remoteStoragesOf } from '../../../src/monitoring/systems/backups/index.ts';
import { listen, openSession, post } from '../../contract/web-client.ts';
import { IS_FULL_RUN } from '../../support/setup/extent.ts';

/** What people read in the chat after each step of the demo's guide, in its order. */
type Outcomes = readonly (readonly [step: string, shown?: string])[];

const FOUR_NODES: Outcomes = [
  ['Ask for a container', 'create CT 100 hello on ovh1'],
  ['Approve the container as Oscar', 'CT 100 hello runs on ovh1'],
  ['Ask for access to wiki', 'SSH access'],
  ['Approve the access as Oscar', 'ssh -J bascule-jump@ovh1.example.org dana@10.1.0.117'],
  [`Replicate off-query, then press ${RUN_IT}`, '102 off-query'],
  ['See how many nodes may fail', QUORUM_OK],
  ['Find its older versions', 'older 1'],
  ['Ask to put one back'],
  ['Approve the restore as Oscar', 'Replaced: /etc/nginx/nginx.conf'],
  ['Turn off ovh2'],
  ['Wait until HA has started 103 elsewhere'],
  [`Press Keep lost changes, then ${RUN_IT}`, 'ovh2 may be started or reconnected now'],
  ['Press Start 104 elsewhere'],
  ['Approve the start as Oscar', 'CT 104 mongodb runs on'],
  ['Turn ovh2 on again', 'copy what you need from ovh2'],
  ['Press Return ovh2 to normal'],
  ['Approve the return as Oscar', 'ovh2 is back to normal'],
  ['Lock container 117 wiki', `${BACKUP_FAILED}: 117 wiki (1 of 4 on ovh1)`],
  ['Unlock it'],
  [`Press Retry 117, then ${RUN_IT}`, 'Resolved: 117 wiki is backed up again'],
  ['Let a log fill the disk of container 102', 'Run prune-logs in 102'],
  ['Press Run prune-logs in 102', 'run script prune-logs in CT 102 off-query'],
  ['Approve the script as Oscar', 'Script OK: prune-logs in CT 102 off-query'],
  ['Ask to update ovh4', 'update node ovh4'],
  ['Approve the update as Oscar', 'Updated: ovh4'],
  [`Add five guests to the backup job, then press ${RUN_IT}`],
  [`Back them up now, then press ${RUN_IT}`],
  [`Replicate docker-prod, then press ${RUN_IT}`],
  ['Ask to keep it on those two nodes'],
  ['Approve the rule as Oscar'],
  ['Look at the status', '4 of 4 nodes up'],
];

const ONE_HOST: Outcomes = [
  ['See which updates are waiting'],
  ['Press Update pve', 'Updated: pve'],
  ['Lock VM 102 office', `${BACKUP_FAILED}: 102 office`],
  ['Unlock it'],
  [`Press Retry 102, then ${RUN_IT}`, 'Resolved: 102 office is backed up again'],
];

const TWO_NODES: Outcomes = [
  ['See which updates are waiting'],
  ['Press Update 2 nodes'],
  ['Approve the update as Oscar', 'Updated: 2 nodes'],
  ['Remove the replica of 104 pihole'],
  ['Approve the removal as Oscar'],
  ['Turn off pve2', 'were on pve2. Their oldest replica'],
  ['Run pvecm expected 1 on pve1', 'Start guests of pve2 elsewhere'],
  ['Press Start guests of pve2 elsewhere'],
  ['Approve the start as Oscar', 'These run on pve1'],
  ['Turn pve2 on again', 'Return pve2 to normal'],
  ['Press Return pve2 to normal'],
  ['Approve the return as Oscar', 'pve2 is back to normal'],
];

const SPARE: Outcomes = [
  ['See whether the guests would come back', 'come back there with one approval.'],
  ['Turn off virt1', 'NO ANSWER from cluster demo'],
  ['Press Recover on spare'],
  ['Approve the recovery as Oscar', 'These run on virt2'],
  ['Turn virt1 on again', 'Runs TWICE'],
];

const OUTCOMES = { spare: SPARE, 'four-nodes': FOUR_NODES, 'one-host': ONE_HOST, 'two-nodes': TWO_NODES };
/** The demo runs in real time, and a reboot in it takes long. */
const SITES: (keyof typeof OUTCOMES)[] = IS_FULL_RUN
  ? ['four-nodes', 'one-host', 'two-nodes', 'spare']
  : ['four-nodes'];

test.concurrent.for(SITES)(
  'each step of the guide to %s works and is ticked off when it has happened, and nothing is broken in the end',
  { timeout: 420_000 },
  async (site, { expect }) => {
    // Only four nodes have HA. If it fenced and recovered between two polls, the bot would see a mere move.
    const demo = await startDemo({ site: DEMO_SITES[site], taskMs: 20, speed: site === 'four-nodes' ? 5 : 60 });
    const pages = new Map<string, Awaited<ReturnType<typeof listen>>>();
    try {
      const session = await openSession(demo.url);
      const deliver = async (path: string, body: object) =>
        expect([200, 202], path).toContain((await post(demo.url, session, path, { id: randomUUID(), ...body })).status);
      const page = async (person: string) => {
        const found = pages.get(person) ?? (await listen(demo.url, person));
        pages.set(person, found);
        return found;
      };
      const cards = async (person: string) =>
        [...(await page(person)).messages.values()].filter(({ card }) => card).sort((a, b) => a.order - b.order);
      const press = async (person: string, label: string, answers?: object) => {
        const fits = (action: { label: string }) => action.label.startsWith(label);
        const found = async () => (await cards(person)).findLast(({ card }) => card?.actions.some(fits));
        await expect.poll(found, { timeout: 60_000, message: label }).toBeDefined();
        const message = (await found())!;
        const { ref } = message.card!.actions.find(fits)!;
        await deliver('/api/press', { person, channel: message.channel, message: message.id, ref, answers });
      };
      const { events } = await page('alice');
      const { steps } = session.body['guide'] as GuideView;
      expect(steps.map(({ title }) => title)).toEqual(OUTCOMES[site].map(([step]) => step));
      expect(steps.some(({ done }) => done)).toBe(false);
      const done = () => {
        const told = events.findLast(({ event }) => event === 'guide')?.data as GuideView | undefined;
        return told?.steps.filter((step) => step.done).length ?? 0;
      };
      // What breaks before that existed when monitoring started, and is no news.
      const started = async () => (await cards('alice')).map(({ card }) => card!.title);
      await expect.poll(started).toEqual([expect.stringMatching(new RegExp(`^${MONITORING_STARTED}`))]);
      const unseenMoves = () =>
        [...demo.simulator.world.state.guests.values()].filter(({ vmid, node, running }) => {
          const seen = demo.bot.poller.memory('demo')?.world.guests[vmid];
          return running && (seen?.node !== node || seen.status !== 'running');
        });
      // Monitoring reads the storages some seconds after its first card.
      const storagesOf = (cluster: string) => remoteStoragesOf(demo.bot.poller.memory(cluster)?.parts);
      if (site === 'spare')
        await expect.poll(() => storagesOf('demo') && storagesOf('spare'), { timeout: 60_000 }).toBeDefined();
      let person = 'alice';
      const shown = async () => JSON.stringify((await cards(person)).map(({ card }) => card));
      for (const [index, step] of steps.entries()) {
        expect(done(), `before: ${step.title}`).toBe(index);
        person = step.person ?? person;
        // The alert names the guests that ran at the last poll, and the update has only just restarted some.
        if (step.title === 'Turn off pve2') await expect.poll(unseenMoves, { timeout: 60_000 }).toEqual([]);
        // Proxmox pauses a job for five minutes after its try during the outage.
        if (step.press === 'Return ovh2 to normal')
          for (const job of demo.simulator.world.node('ovh3').replication.values()) job.lastTry -= job.failCount * 300;
        if (step.flip) await deliver('/api/flip', { switch: step.flip.id, on: step.flip.on });
        if (step.send) await deliver('/api/say', { person, channel: 'ops', input: { text: step.send } });
        if (step.request !== undefined) {
          const own = async () => ((await openSession(demo.url)).body['guide'] as GuideView).steps[index]?.request;
          const isOffered = async () => (await shown()).includes(`"ref":"${await own()}.approve.`);
          await expect.poll(isOffered, { timeout: 60_000, message: `own request of ${step.title}` }).toBe(true);
        }
        if (step.press)
          await press(
            person,
            step.press,
            /^(Start guests|Recover on)/.test(step.press) ? { seen: 'I pulled its plug' } : undefined,
          );
        if (step.title.endsWith(RUN_IT)) await press(person, RUN_IT);
        if (step.about.endsWith('and type pve.')) await press(person, RUN_IT, { typed: 'pve' });
        await expect.poll(shown, { timeout: 180_000, message: step.title }).toContain(OUTCOMES[site][index]![1] ?? '');
        await expect.poll(done, { timeout: 120_000, message: step.title }).toBe(index + 1);
      }
      // That tour ends with an alert, whose buttons lead home.
      if (site === 'spare') return;
      const lastStatus = async () => {
        await deliver('/api/say', { person: 'alice', channel: 'ops', input: { text: 'status' } });
        const card = (await cards('alice')).findLast(({ card }) => / up\b.*: cluster demo$/.test(card!.title))?.card;
        return JSON.stringify([card?.tone, card?.title, card?.lines]);
      };
      // On two nodes, a guest was restored. Its old disks are a chore, which costs the tick.
      const calm = site === 'two-nodes' ? /^\["plain".*with 1 open problem.*keeps the old disks/ : /^\["good"/;
      await expect.poll(lastStatus, { timeout: 120_000, interval: 5000 }).toMatch(calm);
    } finally {
      for (const open of pages.values()) open.close();
      await demo.stop();
    }
  },
);
