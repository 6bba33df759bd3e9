package Bascule::Proxy::CatchAll;

# The servers in a site's file that take the requests for names that no server lists.

use strict;
use warnings;
use utf8;

use Bascule::Exporter qw(import);
use Bascule::Proxy::Nginx qw(statements);
use Bascule::Proxy::Servers qw(blocks_of directives);

our @EXPORT_OK = qw($NO_NAME catch_all_servers has_matching_braces);

# This pattern matches no name. Unlike a plain name, any number of servers may have it.
our $NO_NAME = '~^(?!)';

sub has_matching_braces {
    my ($text) = @_;
    my @ends = map { $_->[0] } statements($text);
    return (grep { $_ eq '{' } @ends) == (grep { $_ eq '}' } @ends);
}

# nginx reads these from the default server of a socket for all its sites, since it does not know the name yet.
my %FOR_WHOLE_SOCKET = map { $_ => 1 } qw(ssl http2 client_header_buffer_size client_header_timeout large_client_header_buffers
  ignore_invalid_headers merge_slashes underscores_in_headers);

# Such a server has its certificate from a file that it includes, or from the http block.
sub has_certificate_elsewhere {
    my ($server) = @_;
    return 0 if directives($server, 'ssl_certificate');
    return scalar grep { $_ eq 'ssl' || $_ eq 'quic' || $_ eq 'on' } map { @{ $_->{words} } } directives($server, 'listen', 'ssl');
}

# Returns the words of a directive that a catch-all shares with its server. The default server of a socket decides on the
# versions of TLS for all, so it needs the site's settings. Options of the socket itself may stand only once.
sub shared_with_catch_all {
    my ($directive, $server) = @_;
    my ($name, @words) = ($directive->{name}, @{ $directive->{words} });
    return if !@words || grep { !/\A[^\s"';{}\#\\]+\z/x } @words;
    return ($name, $words[0], grep { /\A(?:ssl|quic|http2|proxy_protocol)\z/x } @words) if $name eq 'listen';
    return ($name, @words) if $name =~ /\Assl_/x || $FOR_WHOLE_SOCKET{$name};
    return ($name, @words) if $name eq 'include' && ($words[0] =~ /ssl|tls/x || has_certificate_elsewhere($server));
    return;
}

# Returns, for each server of a site, one that stands before it and closes the connection. Each site brings its own, so none
# is the default when others go. They lack default_server, which stays free for a server that somebody else makes.
sub catch_all_servers {
    my ($text) = @_;
    return '' if !has_matching_braces($text);
    my $servers = '';
    for my $server (directives(blocks_of(statements($text)), 'server')) {
        # Its sockets may be in a file that it includes, and a catch-all without any would open port 80.
        next if !directives($server, 'listen') && directives($server, 'include');
        my @lines = grep { length } map { join ' ', shared_with_catch_all($_, $server) } @{ $server->{inside} };
        $servers .= 'server { ' . join('', map { "$_; " } @lines) . "server_name \"$NO_NAME\"; return 444; }\n";
    }
    return $servers && "# Requests for names that no site lists end here, unless another server is the default.\n$servers";
}

1;
