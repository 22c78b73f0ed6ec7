using System.Globalization;
using Synod.Explorer.Multi;
using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Explorer.Stories;

/// <summary>
/// Runs three <see cref="Replica"/>s as a script directs them, and records the events. Nodes are numbered from 1.
/// </summary>
internal sealed class ScriptedLog
{
    private readonly List<StoryLine> _lines = [];
    private readonly MessageTable _messages = new();
    private readonly MessagePool _network = new(keepsCopies: false);
    private readonly List<string> _chosen = [];
    private readonly ReplicaProcess[] _nodes;

    public ScriptedLog()
    {
        var configuration = Configuration.OfMajority(3);
        _nodes =
        [
            .. configuration.Voters.Select(
                node => new ReplicaProcess(new ReplicaRole(node, configuration, new ReplicaOptions()), _messages)),
        ];
    }

    public void Note(string text) => _lines.Add(StoryLine.Remark(text));

    public void Campaign(int node)
    {
        _nodes[node - 1].Campaign();
        EndTurn(new WorldEvent("begins a ballot to become the leader", node - 1));
    }

    public void Propose(int node, string command)
    {
        _nodes[node - 1].Propose(Value.FromText(command));
        EndTurn(new WorldEvent($"gets {command} from a client", node - 1));
    }

    /// <summary>Delivers the waiting messages of a node to a peer, and then the answers.</summary>
    public void RoundTrip(int node, int peer)
    {
        Deliver(node, peer);
        Deliver(peer, node);
    }

    public void Deliver(int from, int to, bool withChosen = false)
    {
        foreach (var message in Take(from, to, withChosen))
        {
            _nodes[to - 1].Receive(message);
            EndTurn(new WorldEvent(Describe(message), to - 1, EventMark.Receives, from - 1));
        }
    }

    public void Lose(int from, int to) => _lines.AddRange(Take(from, to).Select(message => StoryLine.Event(
        new WorldEvent($"{Describe(message)} to {message.To} is lost", from - 1, EventMark.Loses))));

    public void Crash(int node) =>
        _lines.Add(StoryLine.Event(new WorldEvent("crashes and stays down", node - 1, EventMark.Crashes)));

    /// <summary>Ends the scenario. Fails unless the log has exactly these decrees.</summary>
    public Story End(string title, params string[] log)
    {
        Check.That(_chosen.SequenceEqual(log));
        return new Story(title, ["n1", "n2", "n3"], _lines, $"the log [{string.Join(", ", log)}] is chosen");
    }

    // Most Chosen messages are left out, because the next Accept has the same information.
    private List<LogMessage> Take(int from, int to, bool withChosen = false)
    {
        List<LogMessage> taken = [];
        for (var i = 0; i < _network.Count; i++)
        {
            var message = _messages[_network[i]];
            if (_network.CopiesOf(i) > 0 && message.From.Number == from && message.To.Number == to
                && (withChosen || message.Kind != MessageKind.Chosen))
            {
                _network.Arrive(_network[i]);
                taken.Add(message);
            }
        }
        return taken;
    }

    private void EndTurn(WorldEvent what)
    {
        var (node, before) = (_nodes[what.Lane], _chosen.Count);
        node.EndTurn(_network);
        while (node.RecordsUnderWay > 0)
        {
            node.Sync(_network);
        }
        foreach (var (slot, decree) in node.Learned)
        {
            if ((int)slot.Number > _chosen.Count)
            {
                _chosen.Add(LogMessage.Describe(decree));
            }
            Check.That(_chosen[(int)slot.Number - 1] == LogMessage.Describe(decree));
        }
        node.Learned.Clear();
        _lines.Add(StoryLine.Event(_chosen.Count > before ? what with { Text = what.Text + ": chosen" } : what));
    }

    private static string Describe(LogMessage message) => message switch
    {
        { Kind: MessageKind.Prepare, Prepare: var m } => $"Prepare {Name(m.Ballot)} for all slots from {m.From}",
        { Kind: MessageKind.Promise, Promise: var m } => $"Promise {Name(m.Ballot)}" + string.Concat(
            m.Entries.Select(entry => $", {LogMessage.Describe(entry.Decree)} in slot {entry.Slot}")),
        { Kind: MessageKind.Accept, Accept: var m } =>
            $"Accept {Name(m.Ballot)} {LogMessage.Describe(m.Decree)} in slot {m.Slot}",
        { Kind: MessageKind.Chosen, Chosen: var m } => $"Chosen up to slot {m.UpTo}",
        _ => $"Accepted {Name(message.Accepted.Ballot)} in slot {message.Accepted.Last}",
    };

    private static string Name(Ballot ballot) =>
        string.Create(CultureInfo.InvariantCulture, $"{ballot.Round}.{ballot.Node}");
}
