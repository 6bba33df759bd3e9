package Bascule::Proxy::Defaults;

# Which server of nginx answers the names that no server lists.
# Without default_server that is the first one that nginx reads, and Debian's nginx reads conf.d before sites-enabled.

use strict;
use warnings;
use utf8;

use Bascule::Answers qw(fault visible);
use Bascule::Exporter qw(import);
use Bascule::Proxy::CatchAll qw($NO_NAME has_matching_braces);
use Bascule::Proxy::Nginx qw(values_in);
use Bascule::Proxy::Servers qw(directives first_words nginx_tree);
use Bascule::Proxy::SiteText qw(site_file site_text);

our @EXPORT_OK = qw(must_keep_default_servers);

# Writes the address and port of a listen directive in one spelling: *:443, [::]:443, 10.0.0.1:80.
sub listen_socket {
    my ($where, @flags) = @_;
    my $socket = lc($where // '');
    $socket = "*:$socket" if $socket =~ /\A[0-9]+\z/x;
    $socket .= ':80' if $socket !~ /:[0-9]+\z/x;
    $socket =~ s/\A0[.]0[.]0[.]0:/*:/x;
    return (grep { $_ eq 'quic' } @flags) ? "$socket quic" : $socket;
}

# Returns the first name of the default server of each socket, by socket. A server without a name gives ''.
sub default_servers {
    my ($reads) = @_;
    my (%first, %marked);
    for my $server (map { directives($_, 'server') } directives(nginx_tree($reads), 'http')) {
        my $name = lc((first_words($server, 'server_name'))[0] // '');
        my @listens = map { $_->{words} } directives($server, 'listen');
        for my $words (@listens ? @listens : ['80']) {
            my $socket = listen_socket(@{$words});
            $first{$socket} //= $name;
            $marked{$socket} //= $name if grep { $_ eq 'default_server' || $_ eq 'default' } @{$words};
        }
    }
    return { %first, %marked };
}

# Once a server listens on one address, nginx no longer looks there among those that listen on all addresses.
sub must_not_hide_servers {
    my ($args, $before, $after, $what) = @_;
    for my $socket (grep { !exists $before->{$_} } sort keys %{$after}) {
        my $everywhere = $socket =~ s/\A[0-9.]+:/*:/rx =~ s/\A\[[^\]]*\]:/[::]:/rx;
        next if !exists $before->{$everywhere};
        my ($one, $all) = map { visible($_, 100) } $socket, $everywhere;
        fault('conflict', $what, "its template listens on $one, so the sites that listen on $all would no longer answer at that address",
            "take the address out of listen in the template, or in CT $args->{vmid} let another server listen on $one first");
    }
    return;
}

# Ends the call if the site would take the requests for unlisted names from a server that somebody else made. The part with
# https counts from the first step on, so that no certificate is used up for a site that is refused afterwards.
sub must_keep_default_servers {
    my ($args, $reads, $what) = @_;
    my $text = site_text({ %{$args}, https => 1 });
    # Where the braces do not match, the other servers cannot be told apart. nginx refuses such a site in better words.
    return if !has_matching_braces($text);
    fault('refused', $what, 'its template has default_server, so it would get all requests for names that no site lists', 'take default_server out of the template')
      if grep { /\Adefault(?:_server)?\z/x } values_in($text, 'listen');
    my %files = (%{ $reads->{files} }, site_file($args->{domain}) => $text);
    my ($before, $after) = (default_servers($reads), default_servers({ %{$reads}, files => \%files }));
    must_not_hide_servers($args, $before, $after, $what);
    my @taken = grep { $after->{$_} ne $before->{$_} && $before->{$_} ne $NO_NAME && !$reads->{files}{ site_file($before->{$_}) } } sort keys %{$before};
    return if !@taken;
    my $name = $before->{ $taken[0] };
    my $server = $name =~ /[a-z0-9]/x ? visible($name, 100) : 'the server without a name';
    my $sockets = visible(join(' and ', grep { $before->{$_} eq $name } @taken), 200);
    return fault('conflict', $what, "it would get all requests on $sockets for names that no site lists, and those go to $server now",
        "in CT $args->{vmid}, add default_server to the listen lines of $server for $sockets");
}

1;
