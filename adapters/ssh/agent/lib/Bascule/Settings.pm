package Bascule::Settings;

# The version, and the limits and paths that many modules share.

use strict;
use warnings;
use utf8;

use POSIX ();

use Bascule::Exporter qw(import);

our @EXPORT_OK = qw(
    $BOT_KEYS $COMMAND_OUTPUT $COMMAND_WAIT $CONFIG $COROSYNC $GUESTS $HA_QUEUE $HA_STATUS $JUMP_KEYS $LOCKS $MEMBERS
    $NODE $NODES $OWNER $PASSWD %PROGRAM $QUESTION_WAIT $REQUEST_DEPTH $REQUEST_LIMIT $REQUEST_WAIT $ROOT $SELF $SHADOW
    $SSHD_CONFIG $STATE $SUDOERS $TASKS $VERSION $VM_PIDS
);

our $VERSION = '1.22.0';

# These limits are in bytes and seconds.
our $REQUEST_LIMIT  = 262_144;
our $REQUEST_DEPTH  = 8;
our $REQUEST_WAIT   = 15;
our $COMMAND_WAIT   = 30;
our $COMMAND_OUTPUT = 4_194_304;

# These paths are fixed: neither a request nor the environment can change them. The tests load the program as a library
# and set these variables in their own process, which nobody who only reaches sudo can do.
our $SELF       = '/usr/local/sbin/bascule-node';
our $CONFIG     = '/etc/bascule-node.json';
our $OWNER      = 0;
our $GUESTS     = '/etc/pve/lxc';
our $NODES      = '/etc/pve/nodes';
our $MEMBERS    = '/etc/pve/.members';
our $COROSYNC   = '/etc/pve/corosync.conf';
our $VM_PIDS    = '/run/qemu-server';
our $TASKS      = '/var/log/pve/tasks';
our $STATE      = '/var/lib/bascule-node';
our $LOCKS      = '/run/bascule-node';
our $JUMP_KEYS  = '/etc/ssh/bascule-jump';
our $BOT_KEYS   = '/etc/ssh/bascule-keys';
our $SUDOERS    = '/etc/sudoers.d/bascule';
our $SSHD_CONFIG = '/etc/ssh/sshd_config.d/50-bascule.conf';
our $PASSWD     = '/etc/passwd';
our $SHADOW     = '/etc/shadow';
our $HA_QUEUE   = '/etc/pve/ha/crm_commands';
our $HA_STATUS  = '/etc/pve/ha/manager_status';
# Proxmox names a node without its domain.
our ($NODE)     = (POSIX::uname())[1] =~ /\A([A-Za-z0-9][A-Za-z0-9-]{0,62})/x;
our %PROGRAM    = (
    'pct'              => '/usr/sbin/pct',
    'zfs'              => '/usr/sbin/zfs',
    'lxc-info'         => '/usr/bin/lxc-info',
    'lxc-attach'       => '/usr/bin/lxc-attach',
    'lxc-usernsexec'   => '/usr/bin/lxc-usernsexec',
    'ha-manager'       => '/usr/sbin/ha-manager',
    'pvesh'            => '/usr/bin/pvesh',
    'corosync-quorumtool' => '/usr/sbin/corosync-quorumtool',
    'corosync-cfgtool' => '/usr/sbin/corosync-cfgtool',
    'ping'             => '/usr/bin/ping',
    'sshd'             => '/usr/sbin/sshd',
    'sudo'             => '/usr/bin/sudo',
);

# All questions of one call run in parallel, and share this many seconds.
our $QUESTION_WAIT = 20;

# This prefix goes before the paths below /proc, /sys, /etc and /run that questions read.
our $ROOT = '';

1;
