import { test } from 'vitest';
import { expectPlan, type Row, typed } from '../../../support/commands/command-cases.ts';
import { backupJob, GIB } from '../../../support/commands/fake-cluster-reader.ts';
import { inContext, storage, world } from '../../../support/commands/scenario.ts';

const guest = { vmid: 110, type: 'lxc', name: 'keeper', status: 'running' } as const;
const serves = world({ storageServers: [{ storage: 'backups', host: 'keeper', node: 'ovh1', guest }] });
const onRoot = (node: string) => inContext(() => ({ storagesOnRootDisk: async () => [{ node, storage: 'backups' }] }));
const nas = storage('nas', { type: 'nfs', shared: true, content: ['backup'], total: 1000 * GIB, free: 900 * GIB });
const mayChangeJobs = ({ world }: { world: { permissions: Record<string, string[]> } }) =>
  void world.permissions['/']?.push('Sys.Modify');
const jobs = (vmids: number[], onNas?: number[]) =>
  world({
    backupJobs: [backupJob('nightly', vmids), ...(onNas ? [backupJob('other', onNas, { storage: 'nas' })] : [])],
  });
const to = (id: string, ...codes: string[]) => ({ intent: { storage: id }, risks: codes.map((code) => ({ code })) });
const INTO_ITSELF = { refused: 'conflict', why: /serves backups/ };

// biome-ignore format: this is a table
test.each<[command: string, options: Record<string, string>, ...Row]>([
  ['backup run', { vmid: '110' }, 'never chooses the storage that the guest serves', INTO_ITSELF, serves, jobs([110])],
  ['backup run', { vmid: '110' }, 'takes that of its other job', to('nas'), serves, nas, jobs([110], [110])],
  ['backup run', { vmid: '110', storage: 'backups' }, 'warns where it is named', to('backups', 'backup-into-itself'), serves, jobs([110])],
  ['backup run', { vmid: '103' }, 'writes other guests there', to('backups'), serves, jobs([103])],
  ['backup run', { vmid: '110' }, 'says that its storage is on the root disk', to('backups', 'backup-on-root-disk'), onRoot('ovh1'), jobs([110])],
  ['backup run', { vmid: '110' }, 'ignores the root disk of another node', to('backups'), onRoot('ovh2'), jobs([110])],
  ['ct destroy', { vmid: '110', backup: 'yes' }, 'makes no last backup on a root disk', { why: /moved onto the root disk/ }, onRoot('ovh1'), jobs([110])],
  ['backup cover', { vmid: '110' }, 'refuses the server', INTO_ITSELF, serves, jobs([103]), mayChangeJobs],
  ['backup cover', { vmid: '110,117' }, 'leaves it out', { intent: { guests: ['117 wiki'] } }, serves, jobs([103]), mayChangeJobs],
  ['backup cover', { vmid: '110' }, 'takes a job that writes elsewhere', { intent: { job: 'other' } }, serves, nas, jobs([103, 117], [103]), mayChangeJobs],
  ['backup add', { vmid: '110', storage: 'backups' }, 'refuses the server', INTO_ITSELF, serves, jobs([103]), mayChangeJobs],
  ['backup add', { vmid: '110' }, 'chooses another storage for it', { intent: { storage: 'nas' } }, serves, nas, jobs([103]), mayChangeJobs],
])('%s %j %s', (command, options, _name, expected, ...given) => expectPlan(command, expected, typed(options), ...given));
