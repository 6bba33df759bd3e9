/** Where the set-up puts its files on a node. The script, the Ansible role and the removal must name the same ones. */

/** The path of the node program, which is the only program that the bot ever starts on a node. */
export const NODE_PROGRAM_PATH = '/usr/local/sbin/bascule-node';

/** In this file root says what the node allows, whatever the bot asks. */
export const NODE_CONFIG_PATH = '/etc/bascule-node.json';

export const SUDOERS_PATH = '/etc/sudoers.d/bascule';
export const SSHD_CONFIG_PATH = '/etc/ssh/sshd_config.d/50-bascule.conf';
export const BOT_KEYS_FOLDER = '/etc/ssh/bascule-keys';
export const JUMP_KEYS_FOLDER = '/etc/ssh/bascule-jump';
