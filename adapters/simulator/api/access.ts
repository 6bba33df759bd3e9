import type { SimulatedToken, User } from '../cluster/state.ts';
import { validAcl } from '../cluster/user-config.ts';
import {
  type ApiRoute,
  type ApiRow,
  hasPrivilege,
  type RouteCall,
  requirePrivileges,
  requireQuorumToWrite,
  serverError,
} from './call.ts';
import { splitList } from './formats.ts';
import { flagParam, formatParam, integerParam, optionalParam, textParam } from './param-rules.ts';

/** Users, tokens, roles and the ACL: the routes below /access. */

const privilegeRow = (privs: Map<string, boolean>) =>
  Object.fromEntries([...privs].map(([priv, propagate]) => [priv, Number(propagate)]));

/** Lists the caller's own rights. A path that was asked for is answered even when nothing is allowed there. */
function listPermissions({ access, caller, params, state }: RouteCall): unknown {
  if (params.path !== undefined) return { [params.path]: privilegeRow(access.privileges(state, caller, params.path)) };
  const byPath = [...access.all(state, caller)];
  return Object.fromEntries(byPath.map(([path, privs]) => [path, privilegeRow(privs)]));
}

const maySeeAcl = (call: RouteCall) =>
  hasPrivilege(call, '/access', 'Sys.Modify') || hasPrivilege(call, '/access', 'Permissions.Modify');

function listAcl(call: RouteCall): ApiRow[] {
  if (!maySeeAcl(call)) return [];
  return validAcl(call.state).map(({ path, role, ugid, propagate }) => ({
    path,
    roleid: role,
    ugid,
    propagate: Number(propagate),
    type: ugid.includes('!') ? 'token' : 'user',
  }));
}

function updateAcl(call: RouteCall): null {
  const { path = '', roles = '', users = '', tokens = '', delete: removing } = call.params;
  requireQuorumToWrite(call, `ACL update failed: cfs-lock 'file-user_cfg' error: no quorum!`);
  const ugids = [...splitList(users), ...splitList(tokens)];
  for (const role of splitList(roles)) {
    if (!call.state.roles.has(role)) throw serverError(`ACL update failed: role '${role}' does not exist`);
    for (const ugid of ugids) {
      call.state.acl = call.state.acl.filter(
        (entry) => !(entry.path === path && entry.role === role && entry.ugid === ugid),
      );
      if (removing !== '1') call.state.acl.push({ path, role, ugid, propagate: call.params.propagate !== '0' });
    }
  }
  return null;
}

const listRoles = (call: RouteCall) =>
  [...call.state.roles].map(([roleid, role]) => ({
    roleid,
    privs: role.privs.join(','),
    special: Number(role.special),
  }));

function getRole(call: RouteCall): unknown {
  const role = call.state.roles.get(call.params.roleid as string);
  if (!role) throw serverError(`role '${call.params.roleid}' does not exist`);
  return Object.fromEntries(role.privs.map((priv) => [priv, 1]));
}

const userRow = (user: User) => ({
  userid: user.userid,
  enable: Number(user.enable),
  expire: user.expire,
  'realm-type': user.userid.endsWith('@pam') ? 'pam' : 'pve',
  comment: user.comment,
});

function listUsers(call: RouteCall): ApiRow[] {
  const seesAll =
    hasPrivilege(call, '/access/groups', 'User.Modify') || hasPrivilege(call, '/access/groups', 'Sys.Audit');
  const users = [...call.state.users.values()].filter((user) => seesAll || user.userid === call.caller.user);
  if (call.params.full !== '1') return users.map(userRow);
  return users.map((user) => ({ ...userRow(user), tokens: listTokens(call, user) }));
}

function requireUser(call: RouteCall): User {
  const user = call.state.users.get(call.params.userid as string);
  if (!user) throw serverError(`no such user ('${call.params.userid}')`);
  return user;
}

function updateUser(call: RouteCall): null {
  requireQuorumToWrite(call, `update user failed: cfs-lock 'file-user_cfg' error: no quorum!`);
  const user = requireUser(call);
  call.state.acl = validAcl(call.state);
  if (call.params.enable !== undefined) user.enable = call.params.enable === '1';
  if (call.params.expire !== undefined) user.expire = Number(call.params.expire);
  if (call.params.comment !== undefined) user.comment = call.params.comment;
  return null;
}

const tokenInfo = (token: SimulatedToken) => ({
  expire: token.expire,
  privsep: Number(token.privsep),
  comment: token.comment,
});

function requireToken(call: RouteCall): SimulatedToken {
  const token = call.state.tokens.get(`${call.params.userid}!${call.params.tokenid}`);
  if (!token) throw serverError(`no such token '${call.params.tokenid}' for user '${call.params.userid}'`);
  return token;
}

const listTokens = (call: RouteCall, user: User) =>
  [...call.state.tokens.values()]
    .filter((token) => token.user === user.userid)
    .map((token) => ({ tokenid: token.tokenid, ...tokenInfo(token) }));

function updateToken(call: RouteCall): unknown {
  requireQuorumToWrite(call, `updating token info failed: cfs-lock 'file-user_cfg' error: no quorum!`);
  const token = requireToken(call);
  if (call.params.expire !== undefined) token.expire = Number(call.params.expire);
  if (call.params.privsep !== undefined) token.privsep = call.params.privsep === '1';
  if (call.params.comment !== undefined) token.comment = call.params.comment;
  // A new `expire` is echoed as the text that was sent.
  return { ...tokenInfo(token), expire: call.params.expire ?? token.expire };
}

const requireSelfOrUserModify = (call: RouteCall) => {
  if (call.params.userid !== call.caller.user) requirePrivileges(call, '/access/groups', 'User.Modify');
};

const userid = formatParam('pve-userid', { maxLength: 64 });
const tokenid = textParam({ pattern: /^[A-Za-z][A-Za-z0-9.\-_]+$/ });
const comment = optionalParam(textParam());
const expire = optionalParam(integerParam(0));

export const accessRoutes: ApiRoute[] = [
  {
    method: 'GET',
    path: '/access/permissions',
    run: listPermissions,
    rules: {
      path: optionalParam(textParam()),
      userid: optionalParam(
        textParam({ pattern: /^[^\s:/]+@[A-Za-z][A-Za-z0-9.\-_]+(?:![A-Za-z][A-Za-z0-9.\-_]+)?$/ }),
      ),
    },
  },
  { method: 'GET', path: '/access/acl', rules: {}, run: listAcl },
  {
    method: 'PUT',
    path: '/access/acl',
    run: updateAcl,
    checkRights: (call) => requirePrivileges(call, call.params.path ?? '/', 'Permissions.Modify'),
    rules: {
      path: textParam(),
      roles: formatParam('pve-roleid-list'),
      users: optionalParam(formatParam('pve-userid-list')),
      groups: optionalParam(formatParam('pve-groupid-list')),
      tokens: optionalParam(formatParam('pve-tokenid-list')),
      propagate: flagParam,
      delete: flagParam,
    },
  },
  { method: 'GET', path: '/access/roles', rules: {}, run: listRoles },
  { method: 'GET', path: '/access/roles/{roleid}', rules: { roleid: formatParam('pve-roleid') }, run: getRole },
  {
    method: 'GET',
    path: '/access/domains',
    rules: {},
    isPublic: true,
    run: () => [
      { realm: 'pam', type: 'pam', comment: 'Linux PAM standard authentication' },
      { realm: 'pve', type: 'pve', comment: 'Proxmox VE authentication server' },
    ],
  },
  { method: 'GET', path: '/access/users', rules: { enabled: flagParam, full: flagParam }, run: listUsers },
  {
    method: 'PUT',
    path: '/access/users/{userid}',
    rules: { userid, enable: flagParam, expire, comment: optionalParam(textParam({ maxLength: 2048 })) },
    run: updateUser,
    checkRights: (call) => requirePrivileges(call, '/access/groups', 'User.Modify'),
  },
  {
    method: 'GET',
    path: '/access/users/{userid}/token',
    rules: { userid },
    run: (call) => listTokens(call, requireUser(call)),
    checkRights: requireSelfOrUserModify,
  },
  {
    method: 'GET',
    path: '/access/users/{userid}/token/{tokenid}',
    rules: { userid, tokenid },
    run: (call) => tokenInfo(requireToken(call)),
    checkRights: requireSelfOrUserModify,
  },
  {
    method: 'PUT',
    path: '/access/users/{userid}/token/{tokenid}',
    rules: { userid, tokenid, expire, privsep: flagParam, comment },
    run: updateToken,
    checkRights: requireSelfOrUserModify,
  },
];
