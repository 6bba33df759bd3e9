import type { ProgramCall } from './call.ts';

/** node.logins reports what a test has set in place of the node's sshd and sudo. */
function nodeLogins(_args: object, { program }: ProgramCall) {
  const { outside, between, sudo } = program.logins;
  const others = [...program.world.nodes.values()].filter(({ name }) => name !== program.node);
  return {
    outside,
    nodes: others.map(({ name, ip }) => ({ node: name, address: ip, login: between })),
    sudo: [...sudo].sort(),
  };
}

export const loginVerbs = { 'node.logins': { run: nodeLogins } };
