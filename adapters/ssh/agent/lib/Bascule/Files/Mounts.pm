package Bascule::Files::Mounts;

# Opening without ever following a link, and mounts that only this call sees.

use strict;
use warnings;
use utf8;

use Errno ();
use Fcntl qw(F_SETFD O_DIRECTORY O_RDONLY);
use Time::HiRes ();

use Bascule::Answers qw(fault);
use Bascule::Commands qw(command);
use Bascule::Exporter qw(import);
use Bascule::Files::Paths qw(snapshot_folder snapshot_name);
use Bascule::Settings qw(%PROGRAM);
use Bascule::Storage::Config qw(mount_table node_mounts);

our @EXPORT_OK = qw(
    $AT_EMPTY_PATH %MOUNT_ATTR $O_PATH %RESOLVE handle_of inheritable_fd init_pid is_zfs_mount mounted_inside new_mount
    open_beneath open_folder system_call with_automount without_atime
);

# openat2(2) has the same number on every architecture that Proxmox runs on. The kernel itself refuses symbolic links and
# anything above the root, so a container cannot redirect a read, not even by a race.
our $SYS_OPENAT2 = 437;
our %RESOLVE     = (NO_MAGICLINKS => 2, NO_SYMLINKS => 4, BENEATH => 8, IN_ROOT => 16);
our $O_PATH      = 0x20_0000;
our $O_CLOEXEC   = 0x8_0000;

# Returns a handle, or undef with $! set.
sub open_beneath {
    my ($folder, $relative, $flags, $resolve) = @_;
    $relative = q{.} if $relative eq '';
    my $how = pack 'QQQ', $flags | $O_CLOEXEC, 0, $resolve // ($RESOLVE{NO_MAGICLINKS} | $RESOLVE{NO_SYMLINKS} | $RESOLVE{BENEATH});
    return handle_of(syscall $SYS_OPENAT2, fileno $folder, $relative, $how, length $how);
}

# Reading through .zfs/snapshot would make ZFS mount the snapshot for everybody and for minutes: it shows in the container,
# and each mount namespace made meanwhile keeps it from being destroyed. Reading the current files would write access times,
# which ZFS counts as `written` also on a replica. So each version gets its own mount that is in no namespace, and that ends
# with its last handle, however this program ends. Nobody else's mount is touched.

# These system calls have the same numbers on every architecture, and need Linux 5.12.
my %SYS         = (open_tree => 428, fsopen => 430, fsconfig => 431, fsmount => 432, mount_setattr => 442);
my %FSCONFIG    = (SET_FLAG => 0, SET_STRING => 1, CREATE => 6);
our %MOUNT_ATTR = (RDONLY => 1, NOSUID => 2, NODEV => 4, NOATIME => 0x10, ATIME_MASK => 0x70, IDMAP => 0x10_0000);
our ($FS_CLOEXEC, $OPEN_TREE_CLONE, $AT_EMPTY_PATH, $MS_PRIVATE) = (1, 1, 0x1000, 0x4_0000);

$PROGRAM{umount} = '/usr/bin/umount';

# The arguments are copied, since syscall needs writable strings.
sub system_call {
    my ($name, @arguments) = @_;
    return syscall $SYS{$name}, @arguments;
}

sub handle_of {
    my ($fd) = @_;
    return if $fd < 0;
    open my $handle, '<&=', $fd or return;    ## no critic (RequireBriefOpen)
    return $handle;
}

# Reopens a folder through a mount that writes no access times and has no submounts. O_NOATIME would work neither for
# symbolic links nor for other programs. Like the functions below, it returns undef with $! set on failure.
sub without_atime {
    my ($folder) = @_;
    my $mount = handle_of(system_call('open_tree', fileno $folder, '', $OPEN_TREE_CLONE | $O_CLOEXEC | $AT_EMPTY_PATH)) or return;
    my $change = pack 'QQQQ', $MOUNT_ATTR{NOATIME}, $MOUNT_ATTR{ATIME_MASK}, $MS_PRIVATE, 0;
    return if system_call('mount_setattr', fileno $mount, '', $AT_EMPTY_PATH, $change, length $change) < 0;
    return $mount;
}

sub open_folder {
    my ($path) = @_;
    sysopen my $folder, $path, O_RDONLY | O_DIRECTORY or return;
    return without_atime($folder);
}

# All mounts of a source share one file system. ZFS calls a snapshot busy for the moment in which the first is made or the
# last ends, and a device is busy while it is frozen for a snapshot.
sub new_mount {
    my ($type, $source, @flags) = @_;
    my $attributes = $MOUNT_ATTR{NOSUID} | $MOUNT_ATTR{NODEV} | $MOUNT_ATTR{ (grep { $_ eq 'ro' } @flags) ? 'RDONLY' : 'NOATIME' };
    my $end = Time::HiRes::time() + 5;
    while (my $context = handle_of(system_call('fsopen', $type, $FS_CLOEXEC))) {
        my $fd = fileno $context;
        return if system_call('fsconfig', $fd, $FSCONFIG{SET_STRING}, 'source', $source, 0) < 0;
        return if grep { system_call('fsconfig', $fd, $FSCONFIG{SET_FLAG}, $_, 0, 0) < 0 } @flags;
        if (system_call('fsconfig', $fd, $FSCONFIG{CREATE}, 0, 0, 0) == 0) {
            return handle_of(system_call('fsmount', $fd, $FS_CLOEXEC, $attributes));
        }
        return if !$!{EBUSY} || Time::HiRes::time() > $end;
        Time::HiRes::sleep(0.01 + rand 0.04);
    }
    return;
}

# Tells whether the kernel has this data set or snapshot mounted on the node.
sub is_zfs_mount {
    my ($name) = @_;
    return scalar grep { "@{$_}" eq "zfs $name" } values %{ node_mounts() };
}

# A program inside a container finds a snapshot only below .zfs. It is unmounted afterwards unless it was mounted before,
# and never by force: the kernel refuses while somebody uses it, and then ZFS lets it expire.
sub with_automount {
    my ($place, $from, $work) = @_;
    my ($snapshot, $folder) = ("$place->{dataset}{dataset}\@" . snapshot_name($from), "$place->{root}/" . snapshot_folder($from));
    my $was_mounted = is_zfs_mount($snapshot);
    # The trailing /. makes ZFS mount it.
    fault('unavailable', 'nothing was done', "$snapshot cannot be mounted: $!", 'check it on the node') if !-d "$folder/.";
    my $result = $work->();
    command('umount', ['--', $folder], {}) if !$was_mounted && is_zfs_mount($snapshot);
    return $result;
}

# Lists the mount points of a running container. The node reads them, so nothing runs inside.
sub mounted_inside {
    my ($pid) = @_;
    return map { $_->{point} || q{/} } mount_table($pid);
}

# Returns the pid of a container's first process, or undef unless it runs.
sub init_pid {
    my ($vmid, $wait) = @_;
    my ($pid) = command('lxc-info', ['-n', $vmid, '-p', '-H'], { wait => $wait, limit => 4096 })->{out} =~ /\A\s*([0-9]{1,9})\s*\z/x;
    return $pid;
}

# Lets the commands that this call starts inherit a handle, for as long as it is open. Returns its descriptor.
sub inheritable_fd {
    my ($handle) = @_;
    fcntl $handle, F_SETFD, 0 or fault('internal', 'nothing was done', "a handle cannot be handed on: $!", 'report this');
    return fileno $handle;
}

1;
