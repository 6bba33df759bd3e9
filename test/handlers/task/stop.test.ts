import { test } from 'vitest';
import { expectPlan, type Row, typed } from '../../support/commands/command-cases.ts';
import { nodesAllowing } from '../../support/commands/fake-nodes.ts';
import { createTask } from '../../support/commands/killed-create.ts';
import { all, around, inContext, world } from '../../support/commands/scenario.ts';

const task = { ...createTask(103, 'vzconvert'), exit: undefined };
const upid = task.upid.replace('vzconvert:103', 'aptupdate:');
const ofNode = all(typed({ id: upid }), world({ tasks: [{ ...task, upid, type: 'aptupdate', id: '' }] }));
const allowed = around({ nodes: nodesAllowing('task.stop') });
const ownToken = inContext(({ reader }) => ({ reader: { ...reader, tokenId: task.who } }));

test.each<Row>([
  ['warns of a task of an unknown type', { risks: [{ code: 'half-written', says: /does not know/ }] }, allowed],
  ['has the node end the task of somebody else', { steps: [{ call: { verb: 'task.stop' } }] }, allowed],
  ['needs the node account for that', { why: /node account/ }],
  ['ends a task of the bot without the node account', { steps: [{ call: { method: 'DELETE' } }] }, ownToken],
  ['leaves a task of a node to Proxmox', { why: /not belong to a single guest/, next: /ovh1 → Task History/ }, ofNode],
])('task stop %s', (_name, expected, ...given) =>
  expectPlan('task stop', expected, typed({ id: task.upid }), world({ tasks: [task] }), ...given),
);
