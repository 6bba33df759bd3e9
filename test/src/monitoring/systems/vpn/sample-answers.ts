import type { Answers } from '../network/network-driver.ts';

/** Made-up answers in the form that the node's program gives in test/system/systems/vpn.test.ts. */

export const NODES = ['a', 'b', 'c', 'd'];
export const tunnel = (role: string, peers: object[], more = {}) => ({
  name: role,
  unit: `openvpn@${role}`,
  role,
  enabled: true,
  runs: true,
  peers,
  ...more,
});

/** Every node is a server; all but the first are clients that try a, then b. */
export const ring =
  (serverOf: Record<string, string>, dead = ''): Answers =>
  (node, question) => {
    const clients = NODES.filter((one) => serverOf[one] === node).map((id) => ({ id, fixed: false, state: 'up' }));
    const far = { id: 'ip-a', hosts: ['ip-a', 'ip-b'], fixed: true, state: 'up', address: `ip-${serverOf[node]}` };
    const tunnels = [
      tunnel('server', clients, { runs: node !== dead }),
      ...(serverOf[node] ? [tunnel('client', [far])] : []),
    ];
    return question === 'openvpn' ? { own: [`ip-${node}`], tunnels } : undefined;
  };
export const onFirst =
  (...tunnels: object[]): Answers =>
  (node, question) =>
    node === 'a' && question === 'openvpn' ? { own: [], tunnels } : undefined;
