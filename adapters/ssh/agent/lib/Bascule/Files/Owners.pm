package Bascule::Files::Owners;

# The owners of files, as the node and as a container sees them.

use strict;
use warnings;
use utf8;

use Bascule::Exporter qw(import);

our @EXPORT_OK = qw(has_node_root id_inside id_map is_mapped root_uid_on_node);

# Returns a container's id map for 'u' or 'g', as ranges [inside, outside, count].
sub id_map {
    my ($config, $which) = @_;
    my @map;
    for my $line (@{ $config ? $config->{idmap} : [] }) {
        push @map, [$1, $2, $3] if $line =~ /\A\Q$which\E\s+([0-9]{1,9})\s+([0-9]{1,10})\s+([0-9]{1,9})\z/x;
    }
    return @map if @map;
    return ([0, 0, 65_536]) if $config && ($config->{now}{unprivileged} // '0') ne '1';
    return ([0, 100_000, 65_536]);
}

# Returns an owner as the container sees it, or 65534 (nobody) for one outside its map.
sub id_inside {
    my ($id, @map) = @_;
    for my $range (@map) {
        return $id - $range->[1] + $range->[0] if $id >= $range->[1] && $id < $range->[1] + $range->[2];
    }
    return 65_534;
}

# Tells whether the container's id map has both of these ids of the node.
sub is_mapped {
    my ($place, $uid, $gid) = @_;
    my %id = (u => $uid, g => $gid);
    for my $which (qw(u g)) {
        return 0 if !grep { $id{$which} >= $_->[1] && $id{$which} < $_->[1] + $_->[2] } id_map($place->{config}, $which);
    }
    return 1;
}

# Returns the uid that the container's root has on the node.
sub root_uid_on_node {
    my ($place) = @_;
    my ($range) = grep { $_->[0] == 0 } id_map($place->{config}, 'u');
    return $range->[1];
}

# The node's root never parses an archive. That of such a container is unpacked with the ids of an unprivileged one.
sub has_node_root {
    my ($config) = @_;
    return scalar grep { $_->[1] == 0 } map { id_map($config, $_) } qw(u g);
}

1;
