import type { Token, User } from '../cluster/state.ts';
import { type ApiRow, broken, type Call, may, need, needQuorum, type Route } from './call.ts';
import { splitList } from './formats.ts';
import { flag, format, integer, optional, text } from './verify.ts';

/** Users, tokens, roles and the ACL: the routes below /access. */

const privilegeRow = (privs: Map<string, boolean>) =>
  Object.fromEntries([...privs].map(([priv, propagate]) => [priv, Number(propagate)]));

/** Lists the caller's own rights. A path that was asked for is answered even when nothing is allowed there. */
function listPermissions({ access, caller, params, state }: Call): unknown {
  if (params.path !== undefined) return { [params.path]: privilegeRow(access.privileges(state, caller, params.path)) };
  const byPath = [...access.all(state, caller)];
  return Object.fromEntries(byPath.map(([path, privs]) => [path, privilegeRow(privs)]));
}

const maySeeAcl = (call: Call) => may(call, '/access', 'Sys.Modify') || may(call, '/access', 'Permissions.Modify');

function listAcl(call: Call): ApiRow[] {
  if (!maySeeAcl(call)) return [];
  return call.state.acl.map(({ path, role, ugid, propagate }) => ({
    path,
    roleid: role,
    ugid,
    propagate: Number(propagate),
    type: ugid.includes('!') ? 'token' : 'user',
  }));
}

function updateAcl(call: Call): null {
  const { path = '', roles = '', users = '', tokens = '', delete: removing } = call.params;
  needQuorum(call, `ACL update failed: cfs-lock 'file-user_cfg' error: no quorum!`);
  const ugids = [...splitList(users), ...splitList(tokens)];
  for (const role of splitList(roles)) {
    if (!call.state.roles.has(role)) throw broken(`ACL update failed: role '${role}' does not exist`);
    for (const ugid of ugids) {
      call.state.acl = call.state.acl.filter(
        (entry) => !(entry.path === path && entry.role === role && entry.ugid === ugid),
      );
      if (removing !== '1') call.state.acl.push({ path, role, ugid, propagate: call.params.propagate !== '0' });
    }
  }
  return null;
}

const listRoles = (call: Call) =>
  [...call.state.roles].map(([roleid, role]) => ({
    roleid,
    privs: role.privs.join(','),
    special: Number(role.special),
  }));

function getRole(call: Call): unknown {
  const role = call.state.roles.get(call.params.roleid as string);
  if (!role) throw broken(`role '${call.params.roleid}' does not exist`);
  return Object.fromEntries(role.privs.map((priv) => [priv, 1]));
}

const userRow = (user: User) => ({
  userid: user.userid,
  enable: Number(user.enable),
  expire: user.expire,
  'realm-type': user.userid.endsWith('@pam') ? 'pam' : 'pve',
  comment: user.comment,
});

function listUsers(call: Call): ApiRow[] {
  const seesAll = may(call, '/access/groups', 'User.Modify') || may(call, '/access/groups', 'Sys.Audit');
  return [...call.state.users.values()].filter((user) => seesAll || user.userid === call.caller.user).map(userRow);
}

function requireUser(call: Call): User {
  const user = call.state.users.get(call.params.userid as string);
  if (!user) throw broken(`no such user ('${call.params.userid}')`);
  return user;
}

function updateUser(call: Call): null {
  needQuorum(call, `update user failed: cfs-lock 'file-user_cfg' error: no quorum!`);
  const user = requireUser(call);
  if (call.params.enable !== undefined) user.enable = call.params.enable === '1';
  if (call.params.expire !== undefined) user.expire = Number(call.params.expire);
  if (call.params.comment !== undefined) user.comment = call.params.comment;
  return null;
}

const tokenInfo = (token: Token) => ({
  expire: token.expire,
  privsep: Number(token.privsep),
  comment: token.comment,
});

function requireToken(call: Call): Token {
  const token = call.state.tokens.get(`${call.params.userid}!${call.params.tokenid}`);
  if (!token) throw broken(`no such token '${call.params.tokenid}' for user '${call.params.userid}'`);
  return token;
}

const listTokens = (call: Call) =>
  [...call.state.tokens.values()]
    .filter((token) => token.user === requireUser(call).userid)
    .map((token) => ({ tokenid: token.tokenid, ...tokenInfo(token) }));

function updateToken(call: Call): unknown {
  needQuorum(call, `updating token info failed: cfs-lock 'file-user_cfg' error: no quorum!`);
  const token = requireToken(call);
  if (call.params.expire !== undefined) token.expire = Number(call.params.expire);
  if (call.params.privsep !== undefined) token.privsep = call.params.privsep === '1';
  if (call.params.comment !== undefined) token.comment = call.params.comment;
  // A new `expire` is echoed as the text that was sent.
  return { ...tokenInfo(token), expire: call.params.expire ?? token.expire };
}

const requireSelfOrUserModify = (call: Call) => {
  if (call.params.userid !== call.caller.user) need(call, '/access/groups', 'User.Modify');
};

const userid = format('pve-userid', { maxLength: 64 });
const tokenid = text({ pattern: /^[A-Za-z][A-Za-z0-9.\-_]+$/ });
const comment = optional(text());
const expire = optional(integer(0));

export const accessRoutes: Route[] = [
  {
    method: 'GET',
    path: '/access/permissions',
    run: listPermissions,
    rules: {
      path: optional(text()),
      userid: optional(text({ pattern: /^[^\s:/]+@[A-Za-z][A-Za-z0-9.\-_]+(?:![A-Za-z][A-Za-z0-9.\-_]+)?$/ })),
    },
  },
  { method: 'GET', path: '/access/acl', rules: {}, run: listAcl },
  {
    method: 'PUT',
    path: '/access/acl',
    run: updateAcl,
    may: (call) => need(call, call.params.path ?? '/', 'Permissions.Modify'),
    rules: {
      path: text(),
      roles: format('pve-roleid-list'),
      users: optional(format('pve-userid-list')),
      groups: optional(format('pve-groupid-list')),
      tokens: optional(format('pve-tokenid-list')),
      propagate: flag,
      delete: flag,
    },
  },
  { method: 'GET', path: '/access/roles', rules: {}, run: listRoles },
  { method: 'GET', path: '/access/roles/{roleid}', rules: { roleid: format('pve-roleid') }, run: getRole },
  {
    method: 'GET',
    path: '/access/domains',
    rules: {},
    open: true,
    run: () => [
      { realm: 'pam', type: 'pam', comment: 'Linux PAM standard authentication' },
      { realm: 'pve', type: 'pve', comment: 'Proxmox VE authentication server' },
    ],
  },
  { method: 'GET', path: '/access/users', rules: { enabled: flag, full: flag }, run: listUsers },
  {
    method: 'PUT',
    path: '/access/users/{userid}',
    rules: { userid, enable: flag, expire, comment: optional(text({ maxLength: 2048 })) },
    run: updateUser,
    may: (call) => need(call, '/access/groups', 'User.Modify'),
  },
  {
    method: 'GET',
    path: '/access/users/{userid}/token',
    rules: { userid },
    run: listTokens,
    may: requireSelfOrUserModify,
  },
  {
    method: 'GET',
    path: '/access/users/{userid}/token/{tokenid}',
    rules: { userid, tokenid },
    run: (call) => tokenInfo(requireToken(call)),
    may: requireSelfOrUserModify,
  },
  {
    method: 'PUT',
    path: '/access/users/{userid}/token/{tokenid}',
    rules: { userid, tokenid, expire, privsep: flag, comment },
    run: updateToken,
    may: requireSelfOrUserModify,
  },
];
