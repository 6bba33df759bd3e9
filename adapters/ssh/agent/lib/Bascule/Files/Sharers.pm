package Bascule::Files::Sharers;

# Who else has the same data: through a bind mount, or a volume that another container binds.

use strict;
use warnings;
use utf8;

use Bascule::Answers qw(fault visible);
use Bascule::Config::Node qw(may_touch node_config);
use Bascule::Exporter qw(import);
use Bascule::Files::Binds qw(has_mounted mount_holding node_path raw_mounts whole_mount);
use Bascule::Files::Disks qw(disk_source must_be_in_reach parsed_disk);
use Bascule::Files::Paths qw(is_within mount_points plain_path);
use Bascule::Guests::Config qw(config_elsewhere local_config);
use Bascule::Settings qw($CONFIG $GUESTS $NODE);
use Bascule::Storage::Config qw($VOLUME_NAME disk_settings known_storages mount_table parsed_volume);
use Bascule::Storage::Volumes qw(is_zfs_here);

our @EXPORT_OK = qw(must_anchor_no_mount must_be_writable shared_facts);

# Lists the mounts of a container as {point, source}. The source is the path on the node, where that is known.
sub mounts_on_node {
    my ($config, $storages, @table) = @_;
    my %at = mount_points($config);
    my @mounts = raw_mounts($config);
    for my $point (sort keys %at) {
        my $written = disk_settings($config->{now}{ $at{$point} })->{volume};
        my $volume  = parsed_volume($written);
        my $storage = $volume && $storages->{ $volume->{storage} };
        my $whole   = is_zfs_here($storage) && whole_mount("$storage->{pool}/$volume->{volume}", @table);
        my $source  = $written =~ m{\A/}x ? plain_path($written) : undef;
        my $disk    = parsed_disk($written, $storages);
        $source = disk_source($disk) if $disk;
        push @mounts, { point => plain_path($point), source => $whole ? $whole->{point} : $source };
    }
    return map { +{ %{$_}, source => defined $_->{source} ? node_path($_->{source}, @table) : undef } } @mounts;
}

# Returns the mounts of every container of this node, by vmid.
sub all_mounts {
    my (@table) = @_;
    opendir my $folder, $GUESTS or fault('unavailable', 'nothing was done', "$GUESTS cannot be read: $!", 'is pve-cluster running on this node?');
    my $storages = known_storages();
    my %mounts;
    for my $vmid (map { /\A([1-9][0-9]{2,8})[.]conf\z/x } readdir $folder) {
        my $config = local_config($vmid) or next;
        $mounts{$vmid} = [mounts_on_node($config, $storages, @table)];
    }
    return \%mounts;
}

sub path_on_node {
    my ($place) = @_;
    return plain_path(($place->{source} // $place->{root}) . "/$place->{relative}");
}

# A container that binds a whole pool does not get the data sets below it that way.
sub mount_reaches_path {
    my ($vmid, $mount, $holder) = @_;
    return 1 if !$holder || $mount->{recursive} || length $holder->{point} <= length $mount->{source};
    return has_mounted($vmid, $holder, $mount->{point} . substr $holder->{point}, length $mount->{source});
}

# Lists every other mount that contains the path or lies in it: {vmid, path}, with the path as that container sees it.
sub sharers_of {
    my ($place) = @_;
    my $path   = path_on_node($place);
    my @table  = mount_table('self');
    my $mounts = all_mounts(@table);
    my $holder = mount_holding($path, @table);
    my @sharers;
    for my $vmid (sort { $a <=> $b } keys %{$mounts}) {
        for my $mount (grep { defined $_->{source} } @{ $mounts->{$vmid} }) {
            my $holds = is_within($path, $mount->{source});
            next if !$holds && !is_within($mount->{source}, $path);
            next if $holds && !mount_reaches_path($vmid, $mount, $holder);
            my $there = $mount->{point} . ($holds ? substr $path, length $mount->{source} : '');
            next if $vmid == $place->{vmid} && (!$holds || $there eq plain_path($place->{path}));
            push @sharers, { vmid => 0 + $vmid, path => $there || q{/} };
        }
    }
    return @sharers;
}

# A bind mount may lead into the replica of a container of another node, which has a path of its own for it.
sub paths_elsewhere {
    my ($place) = @_;
    my ($volume, $owner) = $place->{dataset}{dataset} =~ m{/($VOLUME_NAME)\z}x or return;
    my $config = !local_config($owner) && config_elsewhere($owner) or return;
    my %at = mount_points($config);
    my @points = grep { disk_settings($config->{now}{ $at{$_} })->{volume} =~ m{[:/]\Q$volume\E\z}x } sort keys %at;
    return map { +{ path => plain_path("$_/$place->{below}/$place->{relative}") } } @points;
}

# The caller needs these paths to decide what may never be shown. A guest outside vmids is reported without its number.
sub shared_facts {
    my ($place) = @_;
    return if !$place->{config};
    my $allowed = node_config();
    my @sharers = map { +{ path => visible($_->{path}, 12_000), $_->{vmid} && may_touch($allowed, $_->{vmid}) ? (vmid => $_->{vmid}) : () } }
      sharers_of($place), $place->{bind} ? paths_elsewhere($place) : ();
    return (
        @sharers       ? (sharers => \@sharers) : (),
        $place->{bind} ? (bind => { key => $place->{bind}, dataset => $place->{dataset}{dataset}, path => visible(path_on_node($place) || q{/}, 12_000) }) : (),
    );
}

# The sandbox could write where the container itself cannot, and it writes for all that have the same data.
sub must_be_writable {
    my ($place, $what) = @_;
    must_be_in_reach($place, $what);
    my $mount = visible($place->{point} || q{/}, 200) . " of CT $place->{vmid}";
    my $by_hand = "as root on the node, move the files by hand in $place->{dataset}{dataset}";
    fault('refused', $what, "$mount is mounted read-only", 'ask for it in a container that may write there') if ($place->{settings}{ro} // '') =~ /\A(?:1|on|yes|true)\z/ix;
    fault('refused', $what, "$place->{dataset}{dataset} is mounted read-only on the node", "check zfs get readonly $place->{dataset}{dataset}") if $place->{read_only};
    fault('refused', $what, "$mount has an id map of its own (idmap), so owners would be wrong", $by_hand) if ($place->{bind} || $place->{disk}) && defined $place->{settings}{idmap};
    fault('refused', $what, "$mount has become read-only, as after a disk error or on a full storage", 'check dmesg and pvesm status on the node')
      if $place->{mounted} && $place->{mounted}{read_only};
    my $allowed = node_config();
    return if !grep { !may_touch($allowed, $_->{vmid}) } sharers_of($place);
    return fault('forbidden', $what, 'another container has the same data, and this node does not allow that one', "as root on $NODE, find it by its mounts in $GUESTS, and add it to vmids in $CONFIG");
}

# Moving a folder aside takes along the mounts in it, of the node and of other containers, and it stays the source of mounts
# that were bound from it. They would all go on with the old data.
sub must_anchor_no_mount {
    my ($place, $relative, $what, $next) = @_;
    my $path  = path_on_node({ %{$place}, relative => $relative });
    my @table = mount_table('self');
    my @anchors = map { $_->{point} } @table;
    for my $mounts (values %{ all_mounts(@table) }) {
        for my $mount (grep { defined $_->{source} } @{$mounts}) {
            my @inside = grep { $_ ne $mount->{point} && is_within($_, $mount->{point}) } map { $_->{point} } @{$mounts};
            push @anchors, $mount->{source}, map { $mount->{source} . substr $_, length $mount->{point} } @inside;
        }
    }
    my ($anchor) = grep { is_within($_, $path) } sort @anchors or return;
    my $there = visible("$place->{point}/$relative" . substr($anchor, length $path), 300);
    return fault('refused', $what, "$there is a mount, or the source of one, on the node or in a container, and would be moved away", $next);
}

1;
