import { test } from 'vitest';
import { type BadOptions, expectProblem } from '../../support/commands/refusal-cases.ts';

test.each<BadOptions>([
  ['snapshot create', { vmid: '103', snapshot: 'current' }, /a name that Proxmox uses itself/],
  ['snapshot create', { vmid: '103', snapshot: 'VZDUMP' }, /a name that Proxmox uses itself/],
  ['snapshot create', { vmid: '103', snapshot: 'x' }, /not a snapshot's name: a letter, then at least one/],
  ['snapshot create', { vmid: '103', snapshot: '1st' }, /not a snapshot's name/],
  ['snapshot create', { vmid: '103', snapshot: 'a b' }, /not a snapshot's name/],
  ['snapshot create', { vmid: '103', snapshot: '../x' }, /not a snapshot's name/],
  ['snapshot create', { vmid: '103', snapshot: '__replicate_103-0_1__' }, /not a snapshot's name/],
  ['snapshot create', { vmid: '103', snapshot: 'é-1' }, /not a snapshot's name/],
  ['snapshot create', { vmid: '103', snapshot: 'x'.repeat(41) }, /41 characters, 40 are allowed/],
  ['snapshot create', { vmid: '103', snapshot: 'autohourly261114020001' }, /looks like a name of proxmox-autosnap/],
  ['snapshot create', { vmid: '103', snapshot: 'v3', notes: 'bascule:r-0' }, /the mark of what the bot created/],
])('%s %j is answered with %s', expectProblem);
