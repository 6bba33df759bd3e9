import { copyFileSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { nodeVerbs } from '../../../../../adapters/ssh/agent/program.ts';
import { node, openInstead } from '../container.ts';
import { OPEN_CONFIG } from '../world.ts';

export const vmid = 102;
export const ensure = { vmid, user: 'alice', marker: 'bascule:run-1', sudo: false };
export const path = (name: string) => join(node.folder, name);
export const allow = (more: object) => node.allow({ ...OPEN_CONFIG, verbs: nodeVerbs(), ...more });
export const refusal = async (verb: string, args: object, mode = 'run') =>
  (await node.ask(verb, args, mode)).answer.error;

/** test/system/emulated-node has a real guest agent. */
export function addVm(): void {
  openInstead({ node: 'ovh1' });
  for (const folder of ['tools', 'nodes/ovh1/qemu-server']) mkdirSync(path(folder), { recursive: true });
  copyFileSync(join(import.meta.dirname, '../qm-agent'), path('tools/qm'));
  node.write('nodes/ovh1/qemu-server/102.conf', 'agent: 1\nnet0: virtio=BC:24:11:00:01:02,bridge=vmbr0\n');
  // The make-believe VM is this machine. With a forged answer it runs nothing.
  node.write('tools/agent-forged', 'nonsense');
  allow({ vms: [vmid] });
}
