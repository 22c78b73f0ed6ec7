using System.Globalization;
using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Explorer.Multi;

/// <summary>A world of complete <see cref="Replica"/>s in which the members change once.</summary>
/// <remarks>
/// Each incarnation of a node is a process of its own. Removed and replaced ones keep running, and a message can reach
/// every incarnation of its receiver. Messages of phases 1 and 2 arrive in any order, repeatedly or never. A process in
/// the old configuration can fetch its next decree from one in the new configuration, in one step. Other messages are
/// lost, and the clock never advances, as in <see cref="LogWorld"/>.
/// </remarks>
public sealed class ChangeWorld : IWorld
{
    private const int Change = 0, CampaignBefore = 1, CampaignAfter = 2, Propose = 3; // Each happens at most once.
    private const int Deliver = 4, Fetch = 5, Sync = 6, Crash = 7;

    private readonly ChangeWorldOptions _options;
    private readonly MessageTable _messages = new();
    private readonly MessagePool _pool = new(keepsCopies: true);
    private readonly (NodeId Node, uint Incarnation)[] _names;
    private readonly ReplicaProcess[] _processes;
    private readonly byte[] _initial;
    private byte _happened;
    private byte _crashes;

    /// <summary>Creates the world. The first voter leads, and the old members know that its no-op is chosen.</summary>
    public ChangeWorld(ChangeWorldOptions options)
    {
        Check.That(options is { Before.Number: 1, After.Number: 2 });
        _options = options;
        Configuration[] both = [options.Before, options.After];
        _names = [.. both.SelectMany(c => c.Members.Select(node => (node, c.IncarnationOf(node)))).Distinct()];
        _processes = [.. _names.Select(name => Start(name.Node, name.Incarnation))];
        Lanes = [.. _names.Select(name => $"{name.Node}{new string('\'', (int)name.Incarnation - 1)}")];
        History = new ChangeHistory(options.Before, options.After);
        ElectFirst();
        var writer = new StateWriter();
        Write(writer);
        _initial = writer.Written.ToArray();
    }

    /// <inheritdoc/>
    public IReadOnlyList<string> Lanes { get; }

    internal ChangeHistory History { get; }

    /// <inheritdoc/>
    public void Reset(int initial)
    {
        var reader = new StateReader(_initial);
        Read(ref reader);
    }

    /// <inheritdoc/>
    public void ListActions(ActionList actions)
    {
        for (var at = 0; at < _processes.Length; at++)
        {
            ListInputs(actions, at);
            var underWay = _processes[at].RecordsUnderWay;
            if (underWay > 0)
            {
                actions.Add(new WorldAction(Sync, at, 0));
            }
            for (var kept = 0; _crashes < _options.CrashesMax && kept <= underWay; kept++)
            {
                actions.Add(new WorldAction(Crash, at, (ulong)kept));
            }
        }
    }

    /// <inheritdoc/>
    public bool Apply(WorldAction action)
    {
        Execute(action, syncs: !_options.SyncIsAStep);
        for (var i = _pool.Count - 1; i >= 0; i--)
        {
            if (_messages[_pool[i]].Kind == MessageKind.Chosen)
            {
                _pool.ForgetAt(i);
            }
        }
        return true;
    }

    /// <inheritdoc/>
    public WorldEvent Describe(WorldAction action) => action.Kind switch
    {
        Change => new("proposes the new members", action.Process),
        Propose => new("proposes a command", action.Process),
        Deliver when _messages[action.Argument] is var message => new(
            $"{message.Describe()} ({(message.ConfigurationNumber == 1 ? "old" : "new")} members)", action.Process,
            EventMark.Receives, Array.IndexOf(_names, (message.From, message.Incarnation))),
        Fetch => new("fetches the next chosen decree", action.Process, EventMark.Receives, (int)action.Argument),
        Sync => new("completes its writes", action.Process),
        Crash => new(
            string.Create(CultureInfo.InvariantCulture, $"crashes after {action.Argument} more records, and restarts"),
            action.Process, EventMark.Crashes),
        _ => new("campaigns", action.Process),
    };

    /// <inheritdoc/>
    public void Write(StateWriter writer)
    {
        foreach (var process in _processes)
        {
            process.Write(writer);
        }
        _pool.Write(writer);
        History.Write(writer);
        writer.WriteByte(_happened);
        writer.WriteByte(_crashes);
    }

    /// <inheritdoc/>
    public void Read(ref StateReader reader)
    {
        foreach (var process in _processes)
        {
            process.Read(ref reader);
        }
        _pool.Read(ref reader);
        History.Read(ref reader);
        (_happened, _crashes) = (reader.ReadByte(), reader.ReadByte());
    }

    /// <summary>The memory of a process, for a reader.</summary>
    internal string StateOf(int lane)
    {
        var replica = _processes[lane].Replica;
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{(replica.IsLeading ? "leads" : replica.IsIdle ? "follows" : "campaigns")} among the "
            + $"{(replica.Configuration.Number == 1 ? "old" : "new")} members, knows slot {replica.ChosenUpTo.Number}");
    }

    internal Ballot PromiseOf(int lane) => _processes[lane].Replica.Promised;

    private ReplicaProcess Start(NodeId node, uint incarnation)
    {
        var role = _options.MakeReplica(node, _options.Before);
        role.Join(incarnation);
        return new ReplicaProcess(role, _messages);
    }

    private void ElectFirst()
    {
        Execute(new WorldAction(CampaignBefore, 0, 0), syncs: true);
        for (var number = 0UL; number < (ulong)_messages.Count; number++)
        {
            var to = Array.IndexOf(_names, (_messages[number].To, Configuration.FirstIncarnation));
            Execute(new WorldAction(Deliver, to, number), syncs: true);
        }
        Check.That(_processes[0].Replica is { IsLeading: true, ChosenUpTo.Number: 1 });
        _pool.Clear();
        _happened = 0;
    }

    private void ListInputs(ActionList actions, int at)
    {
        var replica = _processes[at].Replica;
        for (var kind = Change; kind <= Propose; kind++)
        {
            if (!HasHappened(kind) && IsPossible(kind, at, replica))
            {
                actions.Add(new WorldAction(kind, at, 0));
            }
        }
        for (var i = 0; i < _pool.Count; i++)
        {
            if (_messages[_pool[i]].To == replica.Self)
            {
                actions.Add(new WorldAction(Deliver, at, _pool[i]));
            }
        }
        for (var from = 0; from < _processes.Length; from++)
        {
            if (_processes[from].Replica.Configuration.Number > replica.Configuration.Number)
            {
                actions.Add(new WorldAction(Fetch, at, (ulong)from));
            }
        }
    }

    private bool HasHappened(int kind) => (_happened & (1 << kind)) != 0;

    private bool IsPossible(int kind, int at, Replica replica) => (kind, replica.Configuration.Number) switch
    {
        (Change, 1) => at == 0 && replica.IsLeading,
        (CampaignBefore, 1) => replica.Self == _options.Rival && replica.IsIdle,
        (CampaignAfter, 2) => replica.Self == _options.NextLeader && replica.IsIdle,
        (Propose, 1) when at == 0 && HasHappened(Change) => false, // The replica would refuse it.
        (Propose, _) => replica.Self == _options.Proposer && replica.IsLeading,
        _ => false,
    };

    private void Execute(WorldAction action, bool syncs)
    {
        var process = _processes[action.Process];
        _happened |= (byte)(action.Kind <= Propose ? 1 << action.Kind : 0);
        switch (action.Kind)
        {
            case Change:
                process.Propose(_options.After);
                break;
            case CampaignBefore or CampaignAfter:
                process.Campaign();
                break;
            case Propose:
                process.Propose(LogCodes.Command(action.Process, 0));
                break;
            case Deliver:
                process.Receive(_messages[action.Argument]);
                break;
            case Fetch:
                process.FetchFrom(_processes[action.Argument]);
                break;
            case Sync:
                process.Sync(_pool);
                break;
            default:
                _crashes++;
                process.CrashAndRestart((int)action.Argument, _pool);
                break;
        }
        process.EndTurn(_pool);
        while (syncs && process.RecordsUnderWay > 0)
        {
            process.Sync(_pool);
        }
        History.Take(process, _names[action.Process].Incarnation);
    }
}
