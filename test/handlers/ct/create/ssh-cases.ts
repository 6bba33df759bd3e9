import type { FailureKind } from '../../../../src/core/failure.ts';
import type { NodeReader } from '../../../../src/core/node-program/nodes.ts';
import { seen } from '../../../support/commands/fake-access.ts';
import { helloWithoutVms } from '../../../support/commands/fake-nodes.ts';
import { all, around, failure, ssh, world } from '../../../support/commands/scenario.ts';
import { config, having } from './scenario.ts';

export const program = (more: Partial<NodeReader> = {}) =>
  ssh({ hello: helloWithoutVms, dryRun: async () => ({ would: [] }), ...more });
const people = around({
  findPerson: async (id) => ({ id, name: id, github: id === 'twin' ? 'alice' : id }),
  github: { keys: async (login) => seen(login, 7, [login]) },
});
export const calling = (args: Record<string, unknown>, more = {}) =>
  having({ call: having({ node: 'ovh1', args: having(args) }), ...more });
export const plain = config({
  unprivileged: false,
  onboot: false,
  protection: false,
  tags: [],
  pool: undefined,
  nameserver: undefined,
});
export const simple = all(program(), people, config({ replicateTo: [] }), world({ backupJobs: [] }));
export const ALICE = { person: 'alice' };
export const BASE = { setup: 'base' };

export const refusing = (kind: FailureKind) => program({ dryRun: async () => failure(kind) });

export const template = (name: string) =>
  all(
    config({ template: name }),
    world({ templates: { ovh1: [{ name, storage: 'local', volid: `local:vztmpl/${name}_1_amd64.tar.zst` }] } }),
  );
