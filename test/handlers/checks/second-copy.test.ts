import { test } from 'vitest';
import { type FakeWorld, job } from '../../support/commands/fake-cluster-reader.ts';
import { expectRefusedWithAdvice, isOff, ofGuest, type RefusalRow } from '../../support/commands/refusal-cases.ts';

/** ovh3 was cut off while 103 was started on ovh1, and has never stopped it. */
const twice = (verb: string) => (world: FakeWorld) => {
  world.copies = { ovh3: [103] };
  if (verb === 'enable') world.jobs = [job('103-0', 'ovh1', 'ovh3', { disabled: true })];
};
const secondCopyRow = (verb: string): RefusalRow => [
  `replication ${verb}`,
  'a job while a second copy runs on the target',
  { job: '103-0' },
  twice(verb),
  'conflict',
  /A second copy of CT 103 robotoff runs on ovh3\. Its data there would be overwritten, and may be newer/,
];
const unseenCopyRow = (verb: string): RefusalRow => [
  `replication ${verb}`,
  'a job of a guest whose second copy nobody could see',
  { job: '103-0' },
  (world) => {
    twice(verb)(world);
    delete world.copies;
    ofGuest(0, { networks: [] })(world);
  },
  'conflict',
  /has no network card, and only by that Proxmox shows what runs on ovh3/,
];
const targetIsDead = (world: FakeWorld) => {
  twice('enable')(world);
  isOff('ovh3')(world);
};
const mayNotAudit = (world: FakeWorld) => {
  world.broken.vmidsWithInterfacesOn = 'Sys.Audit is missing';
};
const COPY_UNCHECKED = /Whether a second copy of CT 103 robotoff runs on ovh3 cannot be checked: Sys\.Audit is missing/;
const movesToTarget = (world: FakeWorld) => {
  twice('run')(world);
  ofGuest(0, { lock: 'migrate' })(world);
};

// biome-ignore format: this is a table
test.each<RefusalRow>([
  ...(['run', 'enable', 'renew', 'remove'] as const).map(secondCopyRow),
  ...(['run', 'enable', 'renew'] as const).map(unseenCopyRow),
  ['replication enable', 'enabling a job to a dead node', { job: '103-0' }, targetIsDead, 'unavailable', /ovh3 is unreachable, so it is unknown whether a second copy of CT 103 robotoff runs there/],
  ['replication run', 'running a job without the right to see what runs', { job: '103-0' }, mayNotAudit, 'unavailable', COPY_UNCHECKED],
  ['replication run', 'running a job while its guest moves there', { job: '103-0' }, movesToTarget, 'conflict', /CT 103 robotoff is being moved/],
])('%s refuses %s, says why and what next', expectRefusedWithAdvice);
