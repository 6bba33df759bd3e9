package Bascule::Files::Binds;

# Bind mounts: folders of the node that a container has.
# A request names only a path of a container. The source comes from its config, which only root can give a bind mount.

use strict;
use warnings;
use utf8;

use Errno ();
use Fcntl qw(O_DIRECTORY O_RDONLY S_ISDIR);

use Bascule::Answers qw(fault one_line visible);
use Bascule::Commands qw(command ok);
use Bascule::Config::Node qw(node_config);
use Bascule::Exporter qw(import);
use Bascule::Files::Mounts qw($O_PATH init_pid open_beneath);
use Bascule::Files::Owners qw(has_node_root id_inside id_map is_mapped);
use Bascule::Files::Paths qw(is_within plain_path);
use Bascule::Files::Trees qw(measure_tree);
use Bascule::Settings qw($CONFIG $NODE);
use Bascule::Storage::Config qw(mount_table unescaped_mount_field);
use Bascule::Storage::Volumes qw(must_be_listed zfs_datasets);

our @EXPORT_OK = qw(
    bind_place has_mounted mount_holding must_be_open_to_root must_keep_owners must_not_be_raw node_path raw_mounts
    whole_mount
);

# Parses the lxc.mount.entry lines of a config into {point, source, recursive}. Only a bind mount has a source.
sub raw_mounts {
    my ($config) = @_;
    my @mounts;
    for my $line (@{ $config->{entries} }) {
        my ($source, $target, undef, $options) = map { unescaped_mount_field($_) } split q{ }, $line;
        # LXC skips a target that begins with a slash, unless it lies below the container's root on the node.
        next if !defined $options || $target =~ m{\A/}x && $target !~ s{\A/var/lib/lxc/[0-9]+/rootfs(?=/)}{}x;
        my $is_bind = $source =~ m{\A/}x && $options =~ /(?:\A|,)r?bind(?:,|\z)/x;
        push @mounts, { point => plain_path($target), source => $is_bind ? plain_path($source) : undef, recursive => scalar($options =~ /\brbind\b/x) };
    }
    return @mounts;
}

# LXC mounts these over Proxmox's mounts, so the files that a volume has there are not those that the container sees.
sub must_not_be_raw {
    my ($vmid, $config, $path) = @_;
    my ($raw) = grep { is_within($path, $_->{point}) } reverse raw_mounts($config) or return;
    my $why = visible($path, 300) . " is in a raw mount of CT $vmid (lxc.mount.entry), where Bascule does not look";
    return fault('unavailable', 'nothing was done', $why, 'as root on the node, write a bind mount as a mount point (mpN) instead');
}

# Finds the row of mount_table that holds a path of the node, and adds `inner`, the path from the root of its file system.
sub mount_holding {
    my ($path, @table) = @_;
    my $holder;
    for my $row (grep { is_within($path, $_->{point}) } @table) {
        $holder = $row if !$holder || length $row->{point} >= length $holder->{point};
    }
    return if !$holder;
    return { %{$holder}, inner => $holder->{root} . substr $path, length $holder->{point} };
}

# Finds where the whole of a data set is mounted. The node may have bound parts of it elsewhere too.
sub whole_mount {
    my ($dataset, @table) = @_;
    my ($row) = grep { $_->{type} eq 'zfs' && $_->{source} eq $dataset && $_->{root} eq '' } @table;
    return $row;
}

# Returns the same path for a folder of the node, by whichever mount it is reached.
sub node_path {
    my ($path, @table) = @_;
    my $holder = mount_holding($path, @table);
    my $whole = $holder && whole_mount($holder->{source}, @table);
    return $whole ? $whole->{point} . $holder->{inner} : $path;
}

# Returns a place as place_of does, plus `bind` and `below` (the source, relative to the root of the data set).
sub bind_place {
    my ($vmid, $config, $path, $mount) = @_;
    my $what  = 'nothing was done';
    my @table = mount_table('self');
    ($mount, my $source) = with_child_dataset($vmid, $mount, plain_path($mount->{settings}{volume}), @table);
    my $where  = visible($path, 100) . " is in the bind mount $mount->{key} of CT $vmid";
    my $holder = mount_holding($source, @table) // { type => 'unknown', point => '' };
    my @listed = zfs_datasets($what);
    must_have_datasets_mounted("$source/$mount->{relative}", $holder, $where, @listed);
    if ($holder->{type} ne 'zfs' || $holder->{source} =~ /@/x) {
        my $why = "$where, and " . visible($source, 100) . ' is not on a ZFS data set (' . one_line($holder->{type} eq 'zfs' ? 'a snapshot' : $holder->{type}) . ')';
        fault('unavailable', $what, $why, 'only files on ZFS have versions here: use the backups of that folder');
    }
    my $name = $holder->{source};
    must_be_listed($what, $name, \@listed);
    my ($dataset) = grep { $_->{dataset} eq $name } @listed;
    my $whole = whole_mount($name, @table);
    fault('unavailable', $what, "$where, whose data set " . one_line($name) . ' is not mounted as a whole', 'check zfs list -o name,mounted,mountpoint') if !$dataset || !$whole;
    my $top = opened_mount($whole);
    my ($below) = $holder->{inner} =~ m{\A/?(.*)\z}xs;
    must_be_folder($top, $below, "$where, whose source " . visible($source, 100));
    must_be_allowed($dataset->{dataset}, $where);
    return {
        vmid => $vmid, config => $config, path => $path, %{$mount}{qw(point relative)}, storage => undef, volume => visible("$name$holder->{inner}", 300),
        dataset => $dataset, top => $top, root => '/proc/self/fd/' . fileno $top, below => $below, source => $whole->{point} . $holder->{inner},
        bind => $mount->{key}, settings => $mount->{settings}, read_only => $holder->{read_only} || $whole->{read_only},
    };
}

# Where a data set is not mounted, as an encrypted one after a reboot, the folder beneath it says nothing of its files.
sub must_have_datasets_mounted {
    my ($path, $holder, $where, @listed) = @_;
    for my $row (grep { !$_->{mounted} && $_->{belongs_at} =~ m{\A/.}x } @listed) {
        next if !is_within($path, $row->{belongs_at}) || length $row->{belongs_at} <= length $holder->{point};
        # A data set with canmount=off only hands its properties down, and never holds the files.
        my $can = command('zfs', ['get', '-H', '-o', 'value', 'canmount', $row->{dataset}], { wait => 30 });
        next if ok($can) && $can->{out} eq "off\n";
        fault('unavailable', 'nothing was done', "$where, whose data set $row->{dataset} is not mounted on this node", "zfs mount $row->{dataset}");
    }
    return;
}

# Proxmox binds a folder without what is mounted below it. Only a data set that is mounted while the container runs
# reaches it, and is then a source of its own. Returns the mount and the source that hold the path.
sub with_child_dataset {
    my ($vmid, $mount, $source, @table) = @_;
    my $child = mount_holding("$source/$mount->{relative}", @table);
    return ($mount, $source) if !$child || length $child->{point} <= length $source;
    my $point = $mount->{point} . substr $child->{point}, length $source;
    if (has_mounted($vmid, $child, $point)) {
        my ($relative) = substr("$source/$mount->{relative}", length $child->{point}) =~ m{\A/?(.*)\z}xs;
        return ({ %{$mount}, point => ($point =~ /\A(.*)\z/xs)[0], relative => $relative }, $child->{point});
    }
    my ($there, $here) = map { visible($_, 100) } $child->{point}, $point;
    my $why = "on the node, $there is a file system of its own (" . one_line($child->{source}) . "), which the bind mount $mount->{key} does not bring into CT $vmid";
    return fault('unavailable', 'nothing was done', $why, "as root on the node, give it a mount point of its own: $there,mp=$here");
}

# Tells whether a running container has this mount of the node at that point.
sub has_mounted {
    my ($vmid, $row, $point) = @_;
    my $pid = init_pid($vmid, 10) or return 0;
    return scalar grep { $_->{point} eq $point && $_->{device} eq $row->{device} && $_->{root} eq $row->{root} } mount_table($pid);
}

# The device is compared because a container that has a parent folder can rename it, and put a link in its place.
sub opened_mount {
    my ($row) = @_;
    my ($relative) = $row->{point} =~ m{\A/?(.*)\z}xs;
    sysopen my $node, q{/}, O_RDONLY | O_DIRECTORY or fault('unavailable', 'nothing was done', "/ cannot be opened: $!", 'try again');
    my $top = open_beneath($node, $relative, $O_PATH | O_DIRECTORY);
    my $device = $top ? (stat $top)[0] : 0;
    return $top if $row->{device} eq ($device >> 8 & 0xfff) . q{:} . ($device & 0xff | $device >> 12 & 0xf_ff00);
    return fault('changed', 'nothing was done', one_line($row->{source}) . ' is not at ' . visible($row->{point}, 200) . ' now', 'check zfs list -o name,mounted,mountpoint');
}

# This check only gives a better message. Each version opens the source again, and follows no link either.
sub must_be_folder {
    my ($top, $below, $whose) = @_;
    fault('refused', 'nothing was done', "$whose lies in .zfs", 'bind the data set itself') if is_within("/$below", '/.zfs');
    return if open_beneath($top, $below, $O_PATH | O_DIRECTORY);
    fault('refused', 'nothing was done', "$whose goes through a symbolic link", 'check on the node who put the link there') if $!{ELOOP};
    return fault('unavailable', 'nothing was done', "$whose cannot be opened: $!", 'check on the node that its data set is mounted');
}

sub must_be_allowed {
    my ($dataset, $where) = @_;
    return if node_config()->{binds}{$dataset};
    my $word = $dataset =~ /[ ]/x ? "'$dataset'" : $dataset;
    my $next = qq{as root on $NODE, add "$dataset" to the list binds in $CONFIG; or repeat bascule setup node with --binds $word};
    return fault('forbidden', 'nothing was done', "$where, and $NODE does not allow its data set $dataset", $next);
}

# The copy is made as the container's root, which has no power over a folder of the node's own accounts. Where the group
# may write, an ACL may let it in.
sub must_be_open_to_root {
    my ($place, $parent, $shown, $what) = @_;
    my ($mode, $uid, $gid) = @{ $parent->{stat} }[2, 4, 5];
    return if !$place->{bind} || is_mapped($place, $uid, $gid) || $mode & oct 22 || id_inside($uid, id_map($place->{config}, 'u')) == 0;
    my $why = "$shown belongs to $uid:$gid of the node, so root of CT $place->{vmid} may not write in it";
    return fault('refused', $what, $why, "as root on the node, copy it from .zfs/snapshot of $place->{dataset}{dataset}");
}

# A folder of the node may hold files whose ids the container does not have. Its root cannot copy such an owner, and the old
# file that is kept would become root's own. `old` is what is to be moved aside, if anything. In the sandbox a
# privileged container too has only the first 65536 ids.
sub must_keep_owners {
    my ($place, $source, $old, $what) = @_;
    return if !$place->{bind} && !($place->{disk} && has_node_root($place->{config}));
    my $shown   = visible($place->{path}, 150);
    my $foreign = (grep { $_ && !is_mapped($place, @{ $_->{stat} }[4, 5]) } $source, $old) ? $shown : undef;
    if (!$foreign && S_ISDIR($source->{stat}[2])) {
        my $weight = measure_tree($source->{handle}, sub { $foreign //= visible($_[0], 80) . " in $shown" if !is_mapped($place, @{ $_[1] }[4, 5]) });
        fault('refused', $what, "$shown is too large to check who owns all in it", 'restore parts of it one by one') if !$foreign && !$weight->{complete};
    }
    return if !$foreign;
    fault('refused', $what, "$foreign has an owner or group above 65535, which a restore would change", 'clone the snapshot, and copy it from there')
      if $place->{disk};
    my $why = "$foreign has an owner or group of the node that CT $place->{vmid} does not have, and a restore would change that";
    return fault('refused', $what, $why, "as root on the node, copy it from .zfs/snapshot of $place->{dataset}{dataset}");
}

1;
