import { anywhere, job } from '../../../support/commands/fake-cluster-reader.ts';
import { copiedAt } from '../../../support/commands/replication-times.ts';
import { type Danger, isRecovery } from '../danger.ts';

/** The guest came from another node by a failover, and its job has not run since. */
export const danger: Danger = {
  arrange({ change, guest, plan, world }) {
    // A recovery keeps the newer data by its own steps.
    if (!guest || isRecovery(plan)) return false;
    const { vmid, node } = guest;
    const others = world.nodes.map(({ name }) => name).filter((name) => name !== node);
    if (change.kind === 'start') {
      const sid = `${guest.type === 'qemu' ? 'vm' : 'ct'}:${vmid}`;
      world.services = [{ sid, node, crmState: 'stopped', requested: 'stopped' }];
      world.homes = [{ ...anywhere(sid), balancing: { whileRunning: false, onStart: true } }];
    }
    const chosen = change.kind === 'move' && change.target !== undefined ? [change.target] : others;
    const own = world.jobs.filter((each) => each.guest === vmid);
    const missing =
      change.kind === 'replication' ? [] : chosen.filter((name) => !own.some(({ target }) => target === name));
    const added = missing.map((target, index) => job(`${vmid}-${index + 7}`, node, target));
    world.jobs.push(...added);
    const neverRun = { ...copiedAt(0), lastTry: 0, nextSync: 0, failCount: 0, running: false };
    world.states = [
      ...world.states.filter((state) => state.guest !== vmid),
      ...[...own, ...added].map(({ id, target }) => ({ id, guest: vmid, source: node, target, ...neverRun })),
    ];
  },
  said: /may have the only copy of the last changes|has not run from \w+ yet/,
};
