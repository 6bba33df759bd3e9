import type { AgentCall } from './call.ts';

/** node.logins reports what a test has set in place of the node's sshd and sudo. */
function nodeLogins(_args: object, { agent }: AgentCall) {
  const { outside, between, sudo } = agent.logins;
  const others = [...agent.world.nodes.values()].filter(({ name }) => name !== agent.node);
  return {
    outside,
    nodes: others.map(({ name, ip }) => ({ node: name, address: ip, login: between })),
    sudo: [...sudo].sort(),
  };
}

export const loginVerbs = { 'node.logins': { run: nodeLogins } };
