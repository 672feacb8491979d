#!/usr/bin/perl
# forward.pl ADDRESS PORT [CONNECTIONS]: carries connections to this port of this address to the same
# port on loopback, 256 at a time unless given. Perl is in every Debian image, so that making ours needs no network.
use strict;
use warnings;
use IO::Select;
use IO::Socket::INET;
use POSIX 'WNOHANG';

my ($address, $port, $connections) = (@ARGV, 256);
my $server = IO::Socket::INET->new(LocalAddr => $address, LocalPort => $port, Listen => 64, ReuseAddr => 1)
    or die "$address:$port: $!\n";
warn "forwarding $address:$port to loopback\n";

# Each connection has a process, because a stream of events stays open. Beyond the limit, new ones wait.
my $open = 0;
while (my $client = $server->accept) {
    $open-- while waitpid(-1, $open < $connections ? WNOHANG : 0) > 0;
    my $child = fork // next;
    if ($child) {
        $open++;
        next;
    }
    close $server;
    carry($client);
    exit;
}

sub carry {
    my ($client) = @_;
    my $node = IO::Socket::INET->new(PeerAddr => '127.0.0.1', PeerPort => $port) or return;
    my $both = IO::Select->new($client, $node);
    local $SIG{PIPE} = 'IGNORE';
    while (my @ready = $both->can_read) {
        for my $from (@ready) {
            my $to = $from == $client ? $node : $client;
            sysread $from, my $bytes, 65_536 or return;
            print {$to} $bytes and $to->flush or return;
        }
    }
}
