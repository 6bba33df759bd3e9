import { test } from 'vitest';
import { type FakeWorld, job } from '../../support/commands/fake-cluster-reader.ts';
import { expectRefusedWithAdvice, type RefusalRow } from '../../support/commands/refusal-cases.ts';

/** HA took 110 to ovh1; its replica is on ovh3. */
const withoutDisks = (world: FakeWorld) => {
  world.jobs = [job('110-0', 'ovh1', 'ovh3')];
  world.disksOn = { 110: ['ovh3'] };
};
const withoutDisksRow = (command: string, options = {}): RefusalRow => [
  command,
  'a container that HA moved to a node without its disks',
  { vmid: '110', ...options },
  withoutDisks,
  'conflict',
  /disk-0 of CT 110 metabase is not on ovh1, where only its configuration was moved\. ovh3 has a copy$/,
];

test.each<RefusalRow>([
  withoutDisksRow('ct start'),
  withoutDisksRow('ct destroy'),
  withoutDisksRow('snapshot create', { snapshot: 'v1' }),
  withoutDisksRow('replication add', { target: 'ovh4' }),
  withoutDisksRow('backup run', { storage: 'backups' }),
])('%s refuses %s, says why and what next', expectRefusedWithAdvice);
