export { hasMember, newestPerMember, openMembers } from '../../core/alerts/members.ts';
