using Synod.Engine.DiskSpace;
using Synod.Engine.LeaderQueries;
using Synod.Engine.Log;
using Synod.Engine.Membership;
using Synod.Engine.Requests;
using Synod.Paxos;

namespace Synod.Engine.Core;

/// <summary>
/// The requests of this node's clients within the core actor. It takes them from their queues while the limits allow
/// it, and ends those that have waited too long.
/// </summary>
internal sealed class ClientRequests
{
    /// <summary>Until the node belongs to a cluster, a request waits for at most so many election timeouts.</summary>
    private const int FormingTimeoutsMax = 3;

    private static readonly TimeSpan ReadTick = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan HeldTick = TimeSpan.FromMilliseconds(100);

    private readonly NodeContext _node;
    private readonly NodeOptions _options;
    private readonly NodeQueues _queues;
    private readonly LogHost _host;
    private readonly ApplyFeed _feed;
    private readonly HeldCommands _held;

    public ClientRequests(NodeContext node, LogHost host, ApplyFeed feed, DiskSpaceExchange disks)
    {
        _node = node;
        _options = node.Options;
        _queues = node.Queues;
        _host = host;
        _feed = feed;
        _held = new HeldCommands(_options.RequestTimeout);
        Commands = new CommandSender(
            _options, host, node.Sessions, node.Draws,
            MemberAnnouncement.Write(_options.ClientUrls, _options.ProductVersion));
        Reads = new ReadBatcher(node.Draws.Next());
        LeaderQueries = new LeaderQueryExchange(node, host, disks, Reads, node.Draws.Next());
    }

    public CommandSender Commands { get; }

    public ReadBatcher Reads { get; }

    public LeaderQueryExchange LeaderQueries { get; }

    /// <summary>The number of commands and reads in progress.</summary>
    public int Count => Commands.Count + _held.Count + Reads.Count;

    /// <summary>Whether the journal and the apply actor can take further decrees.</summary>
    public bool LogHasRoom => _host.CanTakeInput && !Commands.IsHeld;

    /// <summary>Reads that wait for the leader's answer here, or for decrees at the apply actor.</summary>
    private long WaitingReads => Reads.Count + _feed.WaitingReads;

    public void Take(Instant now)
    {
        while (LeaderQueries.HasRoom && _queues.LeaderQueries.TryTake(out var query))
        {
            LeaderQueries.Add(query, now);
        }
        TakeHeldCommands(now);
        while (Commands.HasRoom && _held.Count < _options.OutstandingMax && _queues.Commands.TryTake(out var write))
        {
            Route(write, RoomFor(write), now);
        }
        while (WaitingReads < _options.WaitingReadsMax && _queues.Reads.TryTake(out var read))
        {
            Reads.Add(read, now);
        }
    }

    /// <summary>
    /// Ends the requests that have waited too long for a leader. Until the node belongs to a cluster they fail earlier,
    /// so that clients get an answer before they give up.
    /// </summary>
    public void Expire(Instant now, bool isMember)
    {
        var patience = _options.RequestTimeout;
        if (!isMember)
        {
            var whileForming = _options.Replica.ElectionTimeout * FormingTimeoutsMax;
            patience = whileForming < patience ? whileForming : patience;
            Commands.ExpireUnnumbered(now, patience);
        }
        Reads.Expire(now, patience, Failure.NoLeader);
        LeaderQueries.Expire(now);
    }

    /// <returns>When the requests need the next turn.</returns>
    public Instant EndTurn(Instant now)
    {
        _queues.Commands.BytesTaken = Commands.Bytes + _held.Bytes;
        var next = Commands.Next(now);
        next = _held.Count > 0 ? Instant.Min(next, now + HeldTick) : next;
        return Reads.Count > 0 ? Instant.Min(next, now + ReadTick) : next;
    }

    public void Stop()
    {
        Commands.Stop();
        _held.FailAll(Failure.NotServing);
        Reads.Stop(Failure.NotServing);
        LeaderQueries.Stop();
        while (_queues.LeaderQueries.TryTake(out var query))
        {
            query.Fail(Failure.NotServing);
        }
        while (_queues.Commands.TryTake(out var write))
        {
            write.Fail(Failure.NotServing);
        }
        while (_queues.Reads.TryTake(out var read))
        {
            read.Fail(Failure.NotServing);
        }
    }

    private void TakeHeldCommands(Instant now)
    {
        while (Commands.HasRoom && _held.Oldest is { } write && RoomFor(write) is not CommandRoom.Soon and var room)
        {
            _held.TryTake(out _);
            Route(write, room, now);
        }
        _held.Expire(now);
    }

    /// <summary>Commands that free space pass a full disk, because other members may have room for them.</summary>
    private CommandRoom RoomFor(CommandRequest write) =>
        _host.NoSpace is not null && _node.Service.TakesSpace(write.Command.Span)
            ? CommandRoom.None
            : _node.Service.RoomFor(write.Command.Span);

    private void Route(CommandRequest write, CommandRoom room, Instant now)
    {
        if (room == CommandRoom.Enough)
        {
            Commands.Add(write, now, _feed.Batch);
        }
        else if (room == CommandRoom.Soon)
        {
            _held.Add(write, now);
        }
        else
        {
            write.Fail(Failure.NoSpace);
        }
    }
}
