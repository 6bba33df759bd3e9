package Bascule::Proxy::Servers;

# The sites that nginx serves, whoever made them: name, where it listens, its certificate, what is behind it.
# Root in the proxy writes these files, so each value is checked before it is used.

use strict;
use warnings;
use utf8;

use Bascule::Answers qw(unreadable visible);
use Bascule::Exporter qw(import);
use Bascule::Proxy::Nginx qw(statements);

our @EXPORT_OK = qw($OCTET blocks_of directives first_words is_address nginx_tree served_sites);

my $MOST_STATEMENTS = 200_000;
my $MOST_DEPTH      = 20;

my $LABEL     = qr/[a-z0-9_](?:[a-z0-9_-]{0,62})/x;
my $HOST_NAME = qr/\A(?=.{1,253}\z)(?!_\z)$LABEL(?:[.]$LABEL)*\z/xs;
our $OCTET     = qr/25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9]/x;
my $IP        = qr/(?:$OCTET)(?:[.](?:$OCTET)){3}|\[[0-9a-fA-F:]{2,39}\]/x;

# Returns the statements of a file, with each include replaced by the statements that it includes.
sub with_includes {
    my ($walk, $path, $depth) = @_;
    my @all;
    for my $statement (@{ $walk->{read}{$path} //= [statements($walk->{files}{$path})] }) {
        unreadable('the configuration of nginx is too large') if ++$walk->{count} > $MOST_STATEMENTS || $depth > $MOST_DEPTH;
        my ($end, $name, $mask) = @{$statement};
        if ($end ne ';' || ($name // '') ne 'include' || !defined $mask) { push @all, $statement; next }
        $mask = "$walk->{folder}/$mask" if $mask !~ m{\A/}x;
        push @all, map { with_includes($walk, $_, $depth + 1) } files_matching($walk->{files}, $mask);
    }
    return @all;
}

sub files_matching {
    my ($files, $mask) = @_;
    return exists $files->{$mask} ? $mask : () if $mask !~ /[*?]/x;
    # Each further star multiplies the time that a match can take.
    return if ($mask =~ tr/*//) > 3;
    my %wild    = ('*' => '[^/]*', '?' => '[^/]');
    my $pattern = join '', map { $wild{$_} // quotemeta } split //, $mask;
    return grep { /\A$pattern\z/x } sort keys %{$files};
}

# Parses the whole configuration into blocks: {name, words, inside => [blocks]}. nginx prints its main file first.
sub nginx_tree {
    my ($reads) = @_;
    my ($main, $folder) = $reads->{text} =~ m{^\#[ ]configuration[ ]file[ ](([^\n]*)/[^\n/]+):\n}mx or unreadable('nginx printed no configuration');
    return blocks_of(with_includes({ files => $reads->{files}, folder => $folder }, $main, 0));
}

sub blocks_of {
    my (@statements) = @_;
    my @open = ({ inside => [] });
    for my $statement (@statements) {
        my ($end, $name, @words) = @{$statement};
        if ($end eq '}') { pop @open if @open > 1; next }
        my $block = { name => $name // '', words => \@words, inside => [] };
        push @{ $open[-1]{inside} }, $block;
        push @open, $block if $end eq '{';
    }
    return $open[0];
}

sub directives {
    my ($block, @names) = @_;
    my %wanted = map { $_ => 1 } @names;
    return grep { $wanted{ $_->{name} } } @{ $block->{inside} };
}

sub first_words {
    my ($block, @names) = @_;
    return map { $_->{words}[0] // '' } directives($block, @names);
}

# Finds where a server can be reached from within the proxy, preferring https: {address, port, tls}.
sub own_listener {
    my ($server, $own) = @_;
    my @listens = map { $_->{words} } directives($server, 'listen');
    my @found;
    for my $words (@listens ? @listens : ['80']) {
        my ($where, @flags) = @{$words};
        my %has = map { $_ => 1 } @flags;
        # These listeners do not understand a plain HTTP request.
        next if $has{proxy_protocol} || $has{quic} || $has{http2} && !$has{ssl};
        my ($host, $port) = ($where // '') =~ /\A(?:($IP|[*]|localhost)(?::|\z))?([0-9]{1,5})?\z/x or next;
        $host = lc($host // '*') =~ tr/[]//dr;
        my $address = { '*' => '127.0.0.1', '0.0.0.0' => '127.0.0.1', localhost => '127.0.0.1', '::' => '::1' }->{$host} // $host;
        next if $address !~ /\A(?:127[.]|::1\z)/x && !$own->{$address};
        push @found, { address => $address, port => ($port // 80) + 0, tls => $has{ssl} ? 1 : 0 };
    }
    my ($best) = sort { $b->{tls} <=> $a->{tls} || ($a->{address} =~ /:/x) <=> ($b->{address} =~ /:/x) } @found;
    return $best;
}

# Finds the location block that answers a request for `/`.
sub front_page {
    my ($server) = @_;
    my %location = map { join(' ', @{ $_->{words} }) => $_ } directives($server, 'location');
    return $location{'= /'} // $location{'^~ /'} // $location{'/'} // { inside => [] };
}

# Returns {address, port} of the one machine that gets the requests for `/`, or nothing for a socket or several machines.
sub upstream_of {
    my ($server, $groups) = @_;
    my $page = front_page($server);
    my ($target) = first_words($page, qw(proxy_pass fastcgi_pass uwsgi_pass grpc_pass)) or return;
    my %value = map { ($_->{words}[0] // '') => $_->{words}[1] } directives($server, 'set'), directives($page, 'set');
    $target = substr($target, 0, 300) =~ s{(\$\w+)}{substr $value{$1} // $1, 0, 300}gerx;
    my ($scheme, $host) = $target =~ m{\A(?:([a-z]+)://)?([^/\$]+)}x or return;
    my @members = $groups->{$host} ? first_words($groups->{$host}, 'server') : $host;
    return if @members != 1;
    my ($address, $port) = lc($members[0]) =~ /\A($IP|[a-z][a-z0-9.-]{0,252})(?::([0-9]{1,5}))?\z/x or return;
    $port //= !$groups->{$host} && ($scheme // '') eq 'https' ? 443 : 80;
    return { address => $address eq 'localhost' ? '127.0.0.1' : $address =~ tr/[]//dr, port => $port + 0 };
}

# An upstream may also be a host name, which is never resolved.
sub is_address {
    my ($upstream) = @_;
    return $upstream && $upstream->{address} =~ /\A[0-9]|:/x;
}

# Describes a server block as a site; `why` is set if it cannot be checked. A default server without a name gives nothing.
sub site_of {
    my ($server, $http, $groups, $own) = @_;
    my @names = map { lc } map { @{ $_->{words} } } directives($server, 'server_name');
    my @exact = grep { $_ =~ $HOST_NAME } map { s/\A[.]//rx } @names;
    my ($below) = grep { $_ =~ $HOST_NAME } map { /\A[*][.](.+)\z/xs } @names;
    if (!@exact && !defined $below) {
        my ($pattern) = grep { /[a-z0-9]/x } @names;
        return defined $pattern ? { name => visible($pattern, 80), why => 'pattern' } : ();
    }
    my $name = $exact[0] // "*.$below";
    my $listener = own_listener($server, $own) or return { name => $name, why => 'listen' };
    return { name => $name, why => 'closes' } if grep { $_ eq '444' } first_words($server, 'return'), first_words(front_page($server), 'return');
    my @files = first_words($server, 'ssl_certificate');
    @files = first_words($http, 'ssl_certificate') if !@files;
    return {
        %{$listener},
        name     => $listener->{port} == 80 || $listener->{port} == 443 ? $name : "$name:$listener->{port}",
        names    => [@exact ? @exact : $name],
        host     => $exact[0] // "bascule-check.$below",
        files    => [$listener->{tls} ? grep { m{\A/[\w./*+@-]{1,300}\z}ax } @files : ()],
        upstream => scalar upstream_of($server, $groups),
    };
}

# A name that has https is checked only there, since its http mostly redirects. If a name occurs twice, nginx serves the
# first.
sub served_sites {
    my ($reads, $own) = @_;
    my @all;
    for my $http (directives(nginx_tree($reads), 'http')) {
        my %groups = map { ($_->{words}[0] // '') => $_ } directives($http, 'upstream');
        push @all, map { site_of($_, $http, \%groups, $own) } directives($http, 'server');
    }
    my %secure = map { $_ => 1 } map { @{ $_->{names} } } grep { $_->{tls} } @all;
    my $is_covered = sub {
        my ($site) = @_;
        return !$site->{tls} && !$site->{upstream} && grep { $secure{$_} } @{ $site->{names} || [$site->{name}] };
    };
    my %seen;
    return grep { !$is_covered->($_) && !$seen{ $_->{name} }++ } (grep { $_->{tls} } @all), (grep { !$_->{tls} && !$_->{why} } @all), grep { $_->{why} } @all;
}

1;
