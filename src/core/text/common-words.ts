/** Words that stand on many cards. They are worded here once, and tests that only wait for such a card read them here. */

export const APPROVAL_NEEDED = 'Approval needed';
/** Stands between the approvers and a time. */
export const CAN_APPROVE_UNTIL = 'can approve until';
export const RUN_IT = 'Run it';
export const CANCEL_REQUEST = 'Cancel request';
/** The label of the button with which somebody takes on an alert. Slack also offers it on the message. */
export const ACKNOWLEDGE_LABEL = 'Acknowledge';

/** Follows the name of a command or button that the policies refuse. */
export const NOT_ALLOWED = 'NOT ALLOWED';
/** Follows the name of a command that was turned down for another reason, such as a wrong option. */
export const WAS_NOT_RUN = 'was not run';

export const BACKUP_FAILED = 'Backup FAILED';
export const NODE_UNREACHABLE = 'Node UNREACHABLE';
export const MONITORING_STARTED = 'Monitoring started';
export const QUORUM_OK = 'Quorum OK';
/** It stands for that beside an alert about a link, a vote or the QDevice. */
export const QUORUM_HOLDS = 'Quorum holds';
