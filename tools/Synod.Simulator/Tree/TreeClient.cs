using System.Globalization;
using Synod.Paxos;
using Synod.ZooKeeper;
using Synod.ZooKeeper.Protocol;

namespace Synod.Simulator.Tree;

/// <summary>
/// Pipelines reads and writes of its own node and of a shared one, which it watches. It also changes, lists and
/// watches the children of a third node. It sometimes falls silent, moves to another member without closing its
/// connection, or ends its session.
/// </summary>
internal sealed class TreeClient(TreeWorld world, int number)
{
    private const string Shared = "/shared";
    private const string Parent = ChildrenJudge.Parent;
    private const int OpenMax = 40;
    private const int ChildrenMax = 2;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(2);
    private static readonly Call s_list = Call.Children(Parent, watch: true) with { Op = OpCode.GetChildren2 };

    private readonly string _own = $"/client{number}";
    private readonly byte[] _password = [.. Enumerable.Repeat((byte)number, Frames.PasswordBytes)];
    private readonly Queue<Sent> _open = new();
    private readonly Queue<Instant> _pings = new();
    private readonly Queue<string> _children = new();
    private SimulatedPort? _port;
    private Instant _connectedAt;
    private Instant _sentAt;
    private Instant _silentUntil;
    private bool _isAttached;
    private long _session;
    private long _zxid;
    private int _xid;
    private int _sentValue;
    private int _knownValue;
    private int _ownVersion;
    private int _syncedVersion;

    /// <summary>
    /// Whether the own node must have the known value. After a lost connection it can have a later one.
    /// </summary>
    private bool _isExact;

    /// <summary>The version of the shared node at which a watch is set and has not fired.</summary>
    private int? _watched;

    /// <summary>Likewise, the zxid of the last change of the children.</summary>
    private long? _listed;

    /// <summary>Other clients soon wait for a write at a member that falls behind, and list nothing there.</summary>
    public bool OnlyLists { get; init; }

    public bool IsIdle { get; set; }

    public bool IsDead { get; set; }

    public bool IsUpToDate => _isAttached && _open.Count == 0 && _watched >= world.SharedVersion;

    public void Tick()
    {
        if (IsDead)
        {
            return;
        }
        world.World.Scheduler.After(TimeSpan.FromMilliseconds(world.Chance.Between(1, 30)), Tick);
        if (world.Now < _silentUntil)
        {
            return;
        }
        while (_port is not null && _port.Arrived.TryDequeue(out var frame))
        {
            _port.HeardAt = world.Now;
            Take(frame);
        }
        if (_port is null or { IsBroken: true } || world.Now - _port.HeardAt > s_timeout * 2 / 3
            || (!IsIdle && world.Chance.OneIn(300)))
        {
            Connect();
        }
        else if (_isAttached)
        {
            Act();
        }
    }

    private void Connect()
    {
        if (world.Chance.OneIn(2))
        {
            _port?.Handler.Disconnect(null);
        }
        (_port, _isAttached, _isExact, _connectedAt) = (null, false, false, world.Now);
        _open.Clear();
        _pings.Clear();
        if (world.Chance.Pick(world.World.Machines).Life is { IsRunning: true } life)
        {
            _port = new SimulatedPort(world, life);
            _port.Handler.Connect(new Handshake(_zxid, (int)s_timeout.TotalMilliseconds, _session, _password, true));
        }
    }

    private void Act()
    {
        if (world.Now - _sentAt > s_timeout / 3)
        {
            _pings.Enqueue(_sentAt = world.Now);
            _port!.Handler.Receive(new Call(OpCode.Ping).ToFrame(Frames.PingXid));
        }
        if (IsIdle)
        {
            Send(_watched is null && _open.Count == 0 ? [Call.Get(Shared, watch: true)] : []);
        }
        else if (OnlyLists)
        {
            Send(_open.Count < 2 ? [s_list] : []);
        }
        else if (world.Chance.OneIn(400))
        {
            _silentUntil = world.Now + world.Chance.Between(s_timeout / 2, s_timeout * 2);
        }
        else if (world.Chance.OneIn(1000))
        {
            world.RecordOf(_session).IsClosing = true;
            Send(new Call(OpCode.CloseSession));
        }
        else if (_open.Count < OpenMax && (number > 0 || world.Chance.OneIn(60))) // The first one mostly pings.
        {
            Send([.. Enumerable.Range(0, world.Chance.Between(0, 4)).Select(_ => world.Chance.Below(8) switch
            {
                < 3 => Call.Set(_own, $"{++_sentValue}"),
                3 => Call.Get(_own),
                4 => Call.Set(Shared, ""),
                5 when world.Chance.OneIn(4) => new Call(OpCode.Sync, "/"),
                6 when world.Chance.OneIn(2) => ListOrChangeChildren(),
                _ => Call.Get(Shared, watch: true),
            })]);
        }
    }

    private Call ListOrChangeChildren()
    {
        if (world.Chance.OneIn(2))
        {
            return s_list;
        }
        if (_children.Count == ChildrenMax)
        {
            return world.Lists.Delete(_children.Dequeue());
        }
        var child = world.Lists.NextChild();
        _children.Enqueue(child);
        return Call.Create(child);
    }

    private void Send(params Call[] calls)
    {
        var firstXid = _xid + 1;
        foreach (var call in calls)
        {
            _open.Enqueue(new Sent(++_xid, call, _sentAt = world.Now, world.SharedVersion, world.Lists.Pzxid));
        }
        if (world.Bug == TreeBug.SwappedRequests && calls is [{ Op: OpCode.SetData }, { Op: OpCode.SetData }])
        {
            calls = [calls[1], calls[0]];
        }
        if (calls.Length > 0)
        {
            _port!.Handler.Receive(calls.SelectMany((call, i) => call.ToFrame(firstXid + i)).ToArray());
        }
    }

    private void Take(byte[] frame)
    {
        if (!_isAttached)
        {
            Attached(new JuteReader(frame.AsSpan(2 * sizeof(int))).Long());
            return;
        }
        var reply = Reply.Read(frame);
        if (reply.IsEvent && reply.Event.EndsWith(Parent, StringComparison.Ordinal))
        {
            world.Require(_listed is not null, "events", $"{_own} gets an event before the list of its watch");
            _listed = null;
        }
        else if (reply.IsEvent)
        {
            _watched = null;
        }
        else if (reply.Xid == Frames.PingXid)
        {
            Promised(_pings.Dequeue());
        }
        else
        {
            var sent = _open.Dequeue();
            world.Require(reply.Xid == sent.Xid, "order", $"{_own} gets the reply {reply.Xid} for {sent.Xid}");
            world.Require(reply.Zxid == 0 || reply.Zxid >= _zxid, "order", $"the zxid of {_own} goes back");
            _zxid = Math.Max(_zxid, reply.Zxid);
            Promised(sent.At);
            Judge(sent, reply);
        }
    }

    private void Attached(long session)
    {
        world.Require(session == 0 || _session == 0 || session == _session, "sessions", "another session is resumed");
        var isNew = _session == 0;
        if ((_session = session) == 0)
        {
            (_port, _watched, _listed) = (null, null, null);
            return;
        }
        _isAttached = true;
        Promised(_connectedAt);
        if (_watched is not null || _listed is not null)
        {
            string[] data = _watched is null ? [] : [Shared], children = _listed is null ? [] : [Parent];
            Send(new Call(OpCode.SetWatches, _zxid, data, 0, children));
        }
        Send(Call.Create(Shared), Call.Create(Parent), Call.Create(_own, data: "0"), Call.Get(_own));
        Send(isNew ? [Call.Create($"/session{session}", CreateMode.Ephemeral), ChildrenJudge.Twins(session)] : []);
    }

    private void Promised(Instant sentAt)
    {
        var record = world.RecordOf(_session);
        record.PromisedUntil = sentAt + s_timeout > record.PromisedUntil ? sentAt + s_timeout : record.PromisedUntil;
    }

    private void Judge(Sent sent, Reply reply)
    {
        if (reply.Error != ErrorCode.Ok)
        {
            var expected = sent.Call.Op == OpCode.Delete ? ErrorCode.NoNode : ErrorCode.NodeExists;
            world.Require(reply.Error == expected, "order", $"{sent.Call} gets {reply.Error}");
        }
        if (world.Lists.Take(sent.Call, reply) is { } pzxid)
        {
            world.Require(!(pzxid > _listed), "events", $"{_own} sees a change of the children before its event");
            world.Require(pzxid >= sent.Pzxid || !world.HasLinearizableReads, "order", $"{_own} lists old children");
            _listed = sent.Call.Op == OpCode.GetChildren2 ? pzxid : _listed;
        }
        switch (sent.Call)
        {
            case { Op: OpCode.Create, Fields: [_, _, _, (int)CreateMode.Ephemeral] }:
                world.RecordOf(_session).OwnsSince = reply.Zxid;
                break;
            case { Op: OpCode.GetData or OpCode.SetData, Fields: [Shared, ..] }:
                var version = reply.Stat.Version;
                world.Require(!(version > _watched), "events", $"{_own} sees the version {version} before its event");
                world.Require(
                    version >= sent.SharedVersion || !(world.HasLinearizableReads || _syncedVersion > version),
                    "order", $"{_own} reads the outdated version {version}");
                world.SharedVersion = Math.Max(world.SharedVersion, version);
                _watched = sent.Call.Op == OpCode.GetData ? version : _watched;
                break;
            case { Op: OpCode.Sync }:
                _syncedVersion = sent.SharedVersion;
                break;
            case { Op: OpCode.SetData, Fields: [_, string written, _] }:
                _knownValue = int.Parse(written, CultureInfo.InvariantCulture);
                world.Require(reply.Stat.Version == ++_ownVersion, "order", $"a write of {_own} is missing or added");
                break;
            case { Op: OpCode.GetData }:
                var value = int.Parse(reply.Text!, CultureInfo.InvariantCulture);
                world.Require(
                    _isExact ? value == _knownValue : value >= _knownValue, "order",
                    $"{_own} reads {value} after {_knownValue}");
                (_knownValue, _ownVersion, _isExact) = (value, reply.Stat.Version, true);
                break;
        }
    }

    private sealed record Sent(int Xid, Call Call, Instant At, int SharedVersion, long Pzxid);
}
