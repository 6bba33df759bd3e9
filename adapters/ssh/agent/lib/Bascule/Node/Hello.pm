package Bascule::Node::Hello;

# hello: who is there, and what may it do.

use strict;
use warnings;
use utf8;

use Digest::SHA ();
use Fcntl qw(O_NOFOLLOW O_RDONLY);

use Bascule::Answers qw(fault flag);
use Bascule::Config::Allowances qw(allowances);
use Bascule::Registry qw(%VERB);
use Bascule::Settings qw($SELF $VERSION);

sub own_sha256 {
    sysopen my $file, $SELF, O_RDONLY | O_NOFOLLOW or fault('unavailable', 'nothing was done', "$SELF cannot be read: $!", 'install it with what bascule setup node --script prints');
    my $sum = Digest::SHA->new(256)->addfile($file, 'b')->hexdigest;
    close $file or fault('unavailable', 'nothing was done', "$SELF cannot be read: $!", 'try again');
    return $sum;
}

sub range_texts {
    my ($ranges) = @_;
    return [map { $_->[0] == $_->[1] ? "$_->[0]" : "$_->[0]-$_->[1]" } @{$ranges}];
}

sub hello {
    my (undef, $config) = @_;
    return {
        version => $VERSION,
        sha256  => own_sha256(),
        known   => [sort keys %VERB],
        verbs   => [sort keys %{ $config->{verbs} }],
        vmids   => range_texts($config->{vmids}),
        vms     => range_texts($config->{vms}),
        sudo    => flag($config->{sudo}),
        jump    => [sort keys %{ $config->{jump} }],
        binds   => [sort keys %{ $config->{binds} }],
        scripts => defined $config->{scripts} ? [sort keys %{ $config->{scripts} }] : undef,
        allowances => allowances($config),
        $config->{privileged} ? (privileged => range_texts($config->{privileged})) : (),
        defined $config->{jumpToNodes} ? (jumpToNodes => flag($config->{jumpToNodes})) : (),
    };
}

$VERB{'hello'} = { args => {}, run => \&hello };

1;
