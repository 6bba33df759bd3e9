package Bascule::Files::Moves;

# Moving a container's files: in the sandbox, or inside a privileged one that runs.

use strict;
use warnings;
use utf8;

use Fcntl qw(S_IMODE S_ISDIR S_ISLNK S_ISREG);

use Bascule::Answers qw(fault visible);
use Bascule::Commands qw($DRY_RUN record_dry_run);
use Bascule::Exporter qw(import);
use Bascule::Files::Entries qw(container_folder open_entry open_version);
use Bascule::Files::Mounts qw(init_pid mounted_inside with_automount);
use Bascule::Files::Owners qw(is_mapped root_uid_on_node);
use Bascule::Files::Paths qw(is_dump mount_points shown_path snapshot_folder);
use Bascule::Files::Sandbox qw($COPY_WAIT run_between);
use Bascule::Files::Sharers qw(must_anchor_no_mount);
use Bascule::Guests::Running qw(guest_state inside);

our @EXPORT_OK = qw(
    $BESIDE current_entry exists_if_known must_hold_no_mount restrict_to_owner restrict_to_root run_in_sandbox run_moves
    run_on_files set_owner_and_mode with_access
);

our $MOVES = <<'END_OF_MOVES';
#include moves.sh
END_OF_MOVES

# Adds to a place how its files are to be changed: `inside` the container or in the sandbox, and the paths of the volume and
# the snapshot there. The sandbox shows the snapshot to nobody else. But its root can make neither devices nor trusted
# attributes, which a privileged container may have. A bind mount need not have a .zfs that its container could read, and
# other storages and backups have none.
sub with_access {
    my ($place, $from) = @_;
    my $state = guest_state($place->{vmid});
    fault('conflict', 'nothing was done', "CT $place->{vmid} is " . lc $state, 'wait until it runs or is stopped') if $state ne 'RUNNING' && $state ne 'STOPPED';
    my $running = $state eq 'RUNNING';
    my $inside = $running && !$place->{bind} && !$place->{disk} && !is_dump($from) && ($place->{config}{now}{unprivileged} // '0') ne '1'
      && has_gnu_cp($place->{vmid});
    return { %{$place}, running => $running, inside => $inside, from => $from,
        live => $inside ? $place->{point} : '/dst', snapshot => $inside ? "$place->{point}/" . snapshot_folder($from) : '/src' };
}

# POSIX has no way to copy hard links and extended attributes. A container with other tools gets the node's, in the sandbox.
sub has_gnu_cp {
    my ($vmid) = @_;
    return inside($vmid, ['cp', '--version'], {})->{out} =~ /\Acp[ ][(]GNU[ ]/x ? 1 : 0;
}

# Runs a command of coreutils on the container's files.
sub run_on_files {
    my ($place, $argv, $opt) = @_;
    return record_dry_run($place->{inside} ? "CT $place->{vmid}:" : 'sandbox:', $argv, $opt) if $DRY_RUN;
    return run_in_sandbox($place, $place->{from}, 'live', $argv, $opt) if !$place->{inside};
    my $work = sub { inside($place->{vmid}, $argv, $opt) };
    return $place->{from} eq 'live' ? $work->() : with_automount($place, $place->{from}, $work);
}

# Runs a program of the node's /usr as the container's root. It sees only these two versions, the first of them read-only.
sub run_in_sandbox {
    my ($place, $source, $target, $argv, $opt) = @_;
    return run_between($place->{config}, [map { sandbox_side($place, $_) } $source, $target], $argv, $opt);
}

sub sandbox_side {
    my ($place, $from) = @_;
    my $mount = open_version($place, $from);
    my $folder = $mount && container_folder($place, $mount, $from);
    fault('unavailable', 'nothing was done', "$place->{dataset}{dataset} ($from) cannot be opened: $!", 'check it on the node') if !$folder;
    return { mount => $mount, folder => $folder };
}

# Returns the current entry of this name, if there is one. The node reads it, so the container cannot lie about it.
sub current_entry {
    my ($place, $relative) = @_;
    my $seen = open_entry($place, 'live', $relative);
    return $seen if $seen->{stat};
    return if $seen->{missing};
    return fault('refused', 'nothing was done', visible("$place->{point}/$relative", 500) . ": $seen->{trouble}", defined $seen->{real} ? "use the real path: $seen->{real}" : 'check it inside the container');
}

# Returns 1, 0, or undef if it is unknown. It never ends the call, so it cannot hide a failure that is being reported.
sub exists_if_known {
    my ($place, $relative) = @_;
    my $seen = open_entry($place, 'live', $relative);
    return $seen->{stat} ? 1 : $seen->{missing} ? 0 : undef;
}

# A copy under another name is made accessible to root alone: a web server would send wp-config.php.restored-… as text. A
# link has no mode, and a file with further hard links would be closed under all its names, so both are left alone. Returns
# the inode, and the previous owner and mode.
sub restrict_to_root {
    my ($place, $relative) = @_;
    my $seen = current_entry($place, $relative) or return;
    my (undef, $inode, $mode, $links, $uid) = @{ $seen->{stat} };
    return if S_ISLNK($mode) || !S_ISDIR($mode) && $links > 1;
    # What belongs to the node itself must not become the container's, whatever was put under this name meanwhile.
    return if $place->{bind} && !is_mapped($place, @{ $seen->{stat} }[4, 5]);
    set_owner_and_mode($place, $relative, $seen, root_uid_on_node($place), S_ISDIR($mode) ? oct 700 : oct 600);
    return ($inode, $uid, S_IMODE($mode));
}

# A plain file keeps its owner, and the owner's part of its mode. The chown drops its capabilities. Anything else goes to
# root, since a folder may hold a setuid program or somebody else's old secrets.
sub restrict_to_owner {
    my ($place, $relative) = @_;
    my $seen = current_entry($place, $relative) or return;
    my (undef, undef, $mode, $links, $uid, $gid) = @{ $seen->{stat} };
    return restrict_to_root($place, $relative) if !S_ISREG($mode) || $links > 1 || $place->{bind} && !is_mapped($place, $uid, $gid);
    return restrict_to_root($place, $relative) if !chown $uid, -1, '/proc/self/fd/' . fileno $seen->{handle};
    return set_owner_and_mode($place, $relative, $seen, $uid, $mode & oct 700);
}

# This goes through the open handle, so no link is followed. Even a chown to the same owner would drop capabilities.
sub set_owner_and_mode {
    my ($place, $relative, $seen, $uid, $mode) = @_;
    my $opened = '/proc/self/fd/' . fileno $seen->{handle};
    return if ($seen->{stat}[4] == $uid || chown $uid, -1, $opened) && chmod $mode, $opened;
    return fault('in-doubt', 'the files were moved', 'owner and mode of ' . shown_path($place, $relative) . " could not be set: $!", 'check it inside the container');
}

our $BESIDE = 'restore it beside the one there now, without overwrite';

# Moving a folder aside takes along what is mounted below it, and those data are then missing at their path. The config
# lists the volumes, but a running container may have mounted more.
sub must_hold_no_mount {
    my ($place, $relative, $what, $next) = @_;
    my %at = mount_points($place->{config});
    if ($place->{running}) {
        my $pid = init_pid($place->{vmid}, 10) // fault('conflict', $what, "the mounts of CT $place->{vmid} are unknown: it may have stopped meanwhile", 'try again');
        $at{$_} //= '' for mounted_inside($pid);
    }
    fault('refused', $what, shown_path($place, $relative) . ' is a mount point', $next) if defined $at{"$place->{point}/$relative"};
    my ($below) = grep { index($_, "$place->{point}/$relative/") == 0 } sort keys %at;
    return must_anchor_no_mount($place, $relative, $what, $next) if !defined $below;
    my $which = $at{$below} ? " ($at{$below})" : '';
    return fault('refused', $what, visible($below, 500) . " is mounted below it$which and would be moved away with it", $next);
}

# Runs moves.sh. A dry run reports $steps instead. $talk has the callbacks of `command` for its input and output.
sub run_moves {
    my ($place, $names, $what, $arguments, $steps, $talk) = @_;
    if ($DRY_RUN) {
        run_on_files($place, $_, {}) for @{$steps};
        return { code => 0, out => '', err => '' };
    }
    my $parent = join q{/}, grep { $_ ne '' } $place->{live}, $names->{parent};
    return run_on_files($place, ['sh', '-c', $MOVES, 'sh', $what, $parent =~ m{\A(/.*)\z}xs ? $1 : "/$parent", @{$arguments}], { wait => $COPY_WAIT, %{ $talk // {} } });
}

1;
