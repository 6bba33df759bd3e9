import { type Around, answerOf } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { report, trouble } from '../../support/commands/fake-systems.ts';

export const show = (system: string, around: Around) => answerOf('system show', { system }, fourNodes(), around);
export const vpn = report({
  system: 'vpn',
  title: 'VPN',
  state: '1 tunnel DOWN',
  troubles: [trouble({ severity: 'error' })],
});

const advice = [{ key: 'vpn/keepalive', says: '10.8.0.2 has no keepalive', next: 'set one.' }];
export const systems = [
  report({ advice: Array(30).fill({ key: 'ceph/x', says: 'x', next: 'y.' }) }),
  { ...vpn, advice, recovery: ['Hub: 10.8.0.2'] },
];
