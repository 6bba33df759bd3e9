import { test } from 'vitest';
import { guestSettingsCheck } from '../../../handlers/checks/guest-settings.ts';
import { node, off, world } from '../../support/commands/scenario.ts';
import { action, expectFindings, NOTHING, type Row, risk } from './findings.ts';
import { configure } from './sample-changes.ts';

const CARD = 'virtio=BC:24:11:00:02:00,bridge=vmbr0';
const vm = (values: Record<string, string>) => configure({ vmid: 200, values });
const has = (key: string, now: string) => world({ settings: { 200: { [key]: { now } } } });
const card = (more = '') => has('net0', CARD + more);
const RESIZE = action('vm.resize', 'routine', 200);
const approved = (code: Parameters<typeof risk>[0], ...words: string[]) => [
  risk(code, 200, ...words),
  action('guest.set', 'disruptive', 200),
];

// biome-ignore format: this is a table
test.each<Row>([
  ['leaves the start at boot routine', vm({ onboot: '0' }), NOTHING],
  ['counts ballooning as a resize', vm({ balloon: '0' }), [RESIZE]],
  ['takes the smallest harmless limits', vm({ balloon: '512', cpulimit: '0.5', cpuunits: '10' }), [RESIZE]],
  ['names each limit below them', vm({ balloon: '511', cpulimit: '0.49', cpuunits: '9' }), [...approved('starved', '511', '0.49', 'no CPU time'), RESIZE]],
  ['warns that the CPU of the host ties the VM', vm({ cpu: 'host' }), [...approved('may-not-move'), RESIZE]],
  ['warns of any other CPU type', vm({ cpu: '' }), [...approved('may-not-boot'), RESIZE], has('cpu', 'host')],
  ['sees no change in another spelling', vm({ cpu: 'host' }), NOTHING, has('cpu', 'cputype=host')],
  ['takes sockets that fit everywhere', vm({ sockets: '2' }), [RESIZE], node('ovh1', { cores: 4 })],
  ['warns of a smaller node', vm({ sockets: '2' }), [...approved('may-not-move', 'ovh1'), RESIZE], node('ovh1', { cores: 3 })],
  ['warns of a node of unknown size', vm({ sockets: '2' }), [...approved('may-not-move'), RESIZE], node('ovh1', { cores: undefined })],
  ['takes fewer sockets anyway', vm({ sockets: '2' }), [RESIZE], node('ovh1', { cores: 3 }), has('sockets', '4')],
  ['switches the agent on', vm({ agent: '1' }), NOTHING],
  ['warns of switching it off', vm({ agent: '' }), approved('loses-agent'), has('agent', 'enabled=yes')],
  ['warns of new memory hotplug', vm({ hotplug: 'memory' }), approved('may-not-boot')],
  ['does not warn where the VM has that', vm({ hotplug: 'disk,memory' }), NOTHING, has('hotplug', 'memory')],
  ['takes usual delays', vm({ startup: 'up=600,down=30' }), NOTHING],
  ['warns of extreme ones', vm({ startup: 'up=601,down=29' }), approved('boot-delays', '601', '29')],
  ['warns of other DNS servers', configure({ vmid: 103, values: { nameserver: '192.0.2.53' } }), [risk('other-dns', 103), action('guest.set', 'disruptive', 103)]],
  ['warns of a firewall', vm({ net0: `${CARD},firewall=1` }), approved('firewall-on'), card()],
  ['warns of its end', vm({ net0: CARD }), approved('firewall-off'), card(',firewall=1')],
  ['warns of a lower rate', vm({ net0: `${CARD},rate=1` }), approved('other-rate', 'slowed'), card()],
  ['warns of a higher one', vm({ net0: `${CARD},rate=2` }), approved('other-rate', 'more bandwidth'), card(',rate=1')],
  ['warns of leaving a VLAN', vm({ net0: CARD }), approved('changes-network'), card(',tag=20')],
  ['does not take a node that is off for one with that network', vm({ net0: CARD }), [risk('changes-network', 200), ...approved('may-not-move', 'ovh2')], card(',tag=20'), off('ovh2')],
])('the check guest-settings %s', (_name, ...row) => expectFindings(guestSettingsCheck, ...row));
