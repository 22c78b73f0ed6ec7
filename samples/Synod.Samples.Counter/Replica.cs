using System.Globalization;
using Synod.Paxos;
using Synod.Paxos.Essential;

internal sealed record Packet(NodeId To, int Slot, object Message);

/// <summary>One copy of the counter. It has all three roles of basic Paxos for each slot.</summary>
internal sealed class Replica(NodeId self, Configuration cluster, Action<Packet> send)
{
    private readonly List<Roles> _slots = [];

    public NodeId Self => self;

    /// <summary>The numbers that this replica still wants to add.</summary>
    public List<int> Numbers { get; } = [];

    public List<int> Applied { get; } = [];

    /// <summary>The first slot that is not known to be decided.</summary>
    public int Slot => Applied.Count;

    public void Begin()
    {
        // A replica without numbers, or one that is behind, finds the chosen value or fills the slot with 0.
        var proposer = RolesOf(Slot).Proposer;
        var prepare = proposer.Prepare();
        proposer.Propose(Value.FromText($"{self} {Numbers.FirstOrDefault()}"));
        Broadcast(Slot, Save(prepare));
    }

    public void Receive(int slot, object message)
    {
        var roles = RolesOf(slot);
        switch (message)
        {
            case Prepare prepare:
                var answer = roles.Acceptor.Step(prepare);
                if (answer is not null)
                {
                    send(new Packet(prepare.Ballot.Node, slot, Save(answer.Value)));
                }
                break;
            case Promise promise:
                var proposal = roles.Proposer.Step(promise);
                if (proposal is not null)
                {
                    Broadcast(slot, proposal.Value);
                }
                break;
            case Accept accept:
                var vote = roles.Acceptor.Step(accept);
                if (vote is not null)
                {
                    Broadcast(slot, Save(vote.Value));
                }
                break;
            case Accepted accepted:
                roles.Learner.Step(accepted);
                ApplyChosen();
                break;
        }
    }

    private static TMessage Save<TRecord, TMessage>(AfterWrite<TRecord, TMessage> step)
        where TRecord : struct, IRecord<TRecord>
        where TMessage : struct
    {
        // A real host writes step.Record to its disk here.
        step.TryRelease(step.Record, out var message);
        return message;
    }

    private void ApplyChosen()
    {
        while (Slot < _slots.Count && _slots[Slot].Learner.Chosen is { } chosen)
        {
            var words = chosen.ToString().Split(' ');
            var isOwn = words[0] == self.ToString();
            var number = int.Parse(words[1], CultureInfo.InvariantCulture);
            Applied.Add(number);
            if (isOwn && number != 0)
            {
                Numbers.RemoveAt(0);
            }
        }
    }

    private void Broadcast(int slot, object message)
    {
        foreach (var receiver in cluster.Voters)
        {
            send(new Packet(receiver, slot, message));
        }
    }

    private Roles RolesOf(int slot)
    {
        while (_slots.Count <= slot)
        {
            var acceptor = new Acceptor(self, durable: default);
            var proposer = new Proposer(self, Configuration.FirstIncarnation, cluster, durable: default);
            _slots.Add(new Roles(acceptor, proposer, new Learner(cluster)));
        }
        return _slots[slot];
    }

    private sealed record Roles(Acceptor Acceptor, Proposer Proposer, Learner Learner);
}
