package Bascule::Files::Entries;

# Opening a version of a volume, and a file or folder in it.

use strict;
use warnings;
use utf8;

use Errno ();
use Fcntl qw(O_DIRECTORY O_NOFOLLOW S_IFBLK S_IFCHR S_IFDIR S_IFIFO S_IFLNK S_IFMT S_IFREG S_IFSOCK);
use Time::HiRes ();

use Bascule::Answers qw(fault visible);
use Bascule::Exporter qw(import);
use Bascule::Files::Disks qw(must_be_in_reach);
use Bascule::Files::Mounts qw($O_PATH %RESOLVE is_zfs_mount new_mount open_beneath open_folder);
use Bascule::Files::Owners qw(id_inside id_map);
use Bascule::Files::Paths qw(is_dump snapshot_folder snapshot_name);
use Bascule::Files::Snapshots qw(open_disk_snapshot);
use Bascule::Files::Vzdump qw(open_dump);

our @EXPORT_OK = qw(container_folder kind_of must_open_entry open_entry open_root open_version stat_facts);

# Opens one version of a path. Returns {handle, stat}, {missing => 1} or {trouble, real}.
sub open_entry {
    my ($place, $from, $relative) = @_;
    my $root = open_root($place, $from);
    return { missing => 1 } if !$root && is_dump($from) && ($!{ENOENT} || $!{ENOTDIR});
    if (!$root && length $place->{below}) {
        return { missing => 1 } if $!{ENOENT} || $!{ENOTDIR};
        return { trouble => 'the source of its bind mount goes through a symbolic link' } if $!{ELOOP};
    }
    return { trouble => ($from eq 'live' ? 'the volume' : 'the snapshot') . " cannot be opened: $!" } if !$root;
    my $handle = open_beneath($root, $relative, $O_PATH | O_NOFOLLOW);
    if (!$handle) {
        return { missing => 1 } if $!{ENOENT} || $!{ENOTDIR};
        return { trouble => 'it goes through a symbolic link', real => scalar real_path($place, $root, $relative) } if $!{ELOOP} || $!{EXDEV};
        return { trouble => "it cannot be opened: $!" };
    }
    my @stat = Time::HiRes::stat('/proc/self/fd/' . fileno $handle);
    return @stat ? { handle => $handle, stat => \@stat } : { trouble => "it cannot be read: $!" };
}

# Resolves the links of a path inside its volume, so that the person who asked can be shown the real path.
sub real_path {
    my ($place, $root, $relative) = @_;
    my $handle = open_beneath($root, $relative, $O_PATH | O_NOFOLLOW, $RESOLVE{NO_MAGICLINKS} | $RESOLVE{IN_ROOT}) or return;
    my $there = readlink '/proc/self/fd/' . fileno $handle;
    my $base = readlink '/proc/self/fd/' . fileno $root;
    return if !defined $there || !defined $base;
    $base = '' if $base eq '/';
    return if index($there, "$base/") != 0;
    return visible($place->{point} . substr($there, length $base), 4000);
}

# Does the same as open_entry, but ends the call unless the entry can be opened.
sub must_open_entry {
    my ($place, $from, $relative, $what) = @_;
    my $seen = open_entry($place, $from, $relative);
    return $seen if $seen->{stat};
    my $name = visible("$place->{point}/$relative", 500) . ($from eq 'live' ? '' : " in $from");
    fault('not-found', $what, "there is no $name", 'file.versions lists what there is', { reason => 'no-such-path' })
      if $seen->{missing};
    return fault('refused', $what, "$name: $seen->{trouble}", defined $seen->{real} ? "use the real path: $seen->{real}" : 'check it inside the container');
}

my %KIND = (S_IFREG, 'file', S_IFDIR, 'directory', S_IFLNK, 'symlink', S_IFIFO, 'fifo', S_IFSOCK, 'socket', S_IFBLK, 'block-device', S_IFCHR, 'character-device');

sub kind_of {
    my ($stat) = @_;
    return $KIND{ S_IFMT($stat->[2]) } // 'unknown';
}

sub stat_facts {
    my ($place, $stat) = @_;
    return {
        type => kind_of($stat), size => $stat->[7], mode => sprintf('%04o', $stat->[2] & oct 7777),
        uid => id_inside($stat->[4], id_map($place->{config}, 'u')), gid => id_inside($stat->[5], id_map($place->{config}, 'g')),
        mtime => sprintf('%.6f', $stat->[9]) + 0, links => $stat->[3],
    };
}

# Opens one version of a whole data set. Where ZFS is only simulated, a snapshot is the folder of its name.
sub open_version {
    my ($place, $from) = @_;
    return open_dump($place, $from) if is_dump($from);
    return open_disk($place, $from) if $place->{disk};
    my $dataset = $place->{dataset}{dataset};
    return new_mount('zfs', "$dataset\@" . snapshot_name($from), 'ro') if $from ne 'live' && ($place->{on_zfs} //= is_zfs_mount($dataset));
    return open_folder($from eq 'live' ? $place->{root} : "$place->{root}/" . snapshot_folder($from));
}

# Opens the part of such a version that the container has: all of it, or the folder that `below` names. A backup
# holds all volumes in one tree.
sub container_folder {
    my ($place, $version, $from) = @_;
    return open_beneath($version, is_dump($from) ? "files$place->{point}" : $place->{below} // '', $O_PATH | O_DIRECTORY);
}

sub open_root {
    my ($place, $from) = @_;
    my $version = open_version($place, $from) or return;
    return container_folder($place, $version, $from);
}

# Opens one version of a whole volume, as open_version does.
sub open_disk {
    my ($place, $from) = @_;
    return open_disk_snapshot($place, snapshot_name($from)) if $from ne 'live';
    must_be_in_reach($place, 'nothing was done');
    my $mounted = $place->{mounted} or return open_folder($place->{root});
    return new_mount($mounted->{type}, $mounted->{path}, $mounted->{read_only_everywhere} ? 'ro' : ());
}

1;
