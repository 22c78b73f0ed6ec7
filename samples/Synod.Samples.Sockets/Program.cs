// One of three processes that agree on a value over UDP. Kill any of them at any time, and start it again with
// another value: all of them always print the same one. See docs/learn-paxos/three-processes-agree.md.
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Synod.Paxos;
using Synod.Paxos.Essential;
using Synod.Storage.Disks;
using Synod.Storage.Durable;
using MemberState = Synod.Paxos.Practical.MemberState;
using Nack = Synod.Paxos.Practical.Nack;

const int ValueLengthMax = 1000; // A message must fit into a datagram.

if (args is not ["1" or "2" or "3", var wish, ..] || wish.Length > ValueLengthMax)
{
    return ShowUsage();
}
var portText = args.Length > 2 ? args[2] : "21200";
if (!ushort.TryParse(portText, out var port) || port > IPEndPoint.MaxPort - 3)
{
    return ShowUsage();
}
var cluster = Configuration.OfMajority(3);
var self = new NodeId(uint.Parse(args[0], CultureInfo.InvariantCulture));

// A crash during a write leaves the previous state. A damaged state stops the process, because it may hold a promise.
using var directory = new LockedDirectory($"paxos-{self}.synod");
using var disk = directory.OpenDisk();
var store = new AlternatingStore(disk, "member");
var durable = store.State is { } saved ? PaxosCodec.Decode<MemberState>(saved.ToArray()) : default;

var acceptor = new Acceptor(self, durable.Acceptor);
var proposer = new Proposer(self, Configuration.FirstIncarnation, cluster, durable.Mark);
var learner = new Learner(cluster);
var rival = Ballot.None;
proposer.Propose(Value.FromText(wish));

using var socket = new UdpClient(AddressOf(self));
while (true)
{
    // Silence means that messages were lost. The wait is random, otherwise proposers could outbid each other forever.
    var timeout = TimeSpan.FromMilliseconds(Random.Shared.Next(100, 400));
    var hasMessage = socket.Client.Poll(timeout, SelectMode.SelectRead);
    if (hasMessage)
    {
        Handle(Receive());
    }
    else if (learner.Chosen is null)
    {
        var begun = proposer.Prepare(above: rival);
        var prepare = Save(durable with { Mark = begun.Record }, begun);
        Send(prepare, cluster.Voters);
    }
}

void Handle(object? message)
{
    switch (message)
    {
        case Prepare prepare:
            OnPrepare(prepare);
            break;
        case Nack nack:
            rival = Ballot.Max(rival, nack.Promised);
            break;
        case Promise promise:
            var proposal = proposer.Step(promise);
            if (proposal is not null)
            {
                Send(proposal.Value, cluster.Voters);
            }
            break;
        case Accept accept:
            OnAccept(accept);
            break;
        case Accepted accepted:
            var chosen = learner.Step(accepted);
            if (chosen is not null)
            {
                Console.WriteLine($"chosen: {chosen}");
            }
            break;
    }
}

void OnPrepare(Prepare prepare)
{
    var answer = acceptor.Step(prepare);
    if (answer is { } waiting)
    {
        var promise = Save(durable with { Acceptor = waiting.Record }, waiting);
        Send(promise, prepare.Ballot.Node);
    }
    else
    {
        Send(new Nack(self, prepare.Ballot, acceptor.State.Promised), prepare.Ballot.Node);
    }
}

// page: durable-acceptor
void OnAccept(Accept accept)
{
    var answer = acceptor.Step(accept);
    if (answer is { } waiting)
    {
        var accepted = Save(durable with { Acceptor = waiting.Record }, waiting);
        Send(accepted, cluster.Voters);
    }
}

// A message leaves only after its record is on disk. Otherwise a restarted process could break its promise.
TMessage Save<TRecord, TMessage>(MemberState state, AfterWrite<TRecord, TMessage> step)
    where TRecord : struct, IRecord<TRecord>
    where TMessage : struct
{
    store.Save(PaxosCodec.Encode(state)); // Save returns when the disk has synced.
    durable = state;
    step.TryRelease(step.Record, out var message);
    return message;
}
// end of page

void Send(object message, params IEnumerable<NodeId> receivers)
{
    foreach (var receiver in receivers.Where(cluster.IsVoter))
    {
        socket.Send(PaxosCodec.Encode(message), AddressOf(receiver));
    }
}

object? Receive()
{
    try
    {
        IPEndPoint? sender = null;
        return PaxosCodec.Decode(socket.Receive(ref sender));
    }
    catch (Exception e) when (e is FormatException or SocketException) // Windows reports a dead peer here.
    {
        Console.Error.WriteLine($"a message is lost: {e.Message}");
        return null;
    }
}

IPEndPoint AddressOf(NodeId node) => new(IPAddress.Loopback, port + (int)node.Number);

static int ShowUsage()
{
    Console.Error.WriteLine($"arguments: 1|2|3 VALUE [PORT], with a value of at most {ValueLengthMax} characters");
    return 2;
}
