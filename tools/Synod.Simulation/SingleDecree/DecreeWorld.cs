using Synod.Paxos;
using Synod.Paxos.Essential;
using Synod.Simulation.Disk;
using Synod.Simulation.Judges;
using Synod.Simulation.Time;

namespace Synod.Simulation.SingleDecree;

/// <summary>
/// Three members of single-decree Paxos compete for one value. They keep their state in the two stores that the library
/// offers for it. Messages are late, lost and repeated, processes crash, writes fail, and the files of one member rot.
/// </summary>
internal sealed class DecreeWorld
{
    private const int Faults = 60;

    private readonly Dictionary<Ballot, Value> _proposed = [];
    private Value? _chosen;
    private bool _isCalm;

    public DecreeWorld(ulong seed)
    {
        Chance = new Chance(seed ^ 0xDEC2EE);
        Scheduler = new Scheduler(Chance.Fork());
        Verdicts = new Verdicts(Scheduler);
        Members = [.. Cluster.Voters.Select(id => new DecreeMember(this, id, usesJournal: Chance.OneIn(2)))];
    }

    public Configuration Cluster { get; } = Configuration.OfMajority(3);

    public Chance Chance { get; }

    public Scheduler Scheduler { get; }

    public Verdicts Verdicts { get; }

    public IReadOnlyList<DecreeMember> Members { get; }

    /// <summary>How many proposals have repeated the value of another ballot.</summary>
    public int RepeatedProposals => _proposed.Count - _proposed.Values.Distinct().Count();

    public DecreeWorld Run()
    {
        Members.ToList().ForEach(static member => member.Restart(losesPower: false));
        for (var fault = 0; fault < Faults; fault++)
        {
            var member = Chance.Pick(Members);
            member.Campaign();
            member.NextFault = Chance.OneIn(8) ? (DiskFault)Chance.Between(1, 3) : DiskFault.None;
            Scheduler.RunUntil(Scheduler.Now + Chance.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(40)));
            if (member == Members[0] && fault > Faults / 2 && Chance.OneIn(4))
            {
                member.Damage();
            }
            Chance.Pick(Members).Restart(losesPower: Chance.OneIn(2));
        }
        _isCalm = true;
        foreach (var member in Members)
        {
            member.NextFault = DiskFault.None;
            member.Restart(losesPower: true);
        }
        for (var attempt = 0; attempt < 3; attempt++)
        {
            Members[^1].Campaign();
            Scheduler.RunUntil(Scheduler.Now + TimeSpan.FromSeconds(0.3));
        }
        if (!Members[^1].HasLearned)
        {
            Verdicts.Add("liveness", "no value is chosen after the faults");
        }
        return this;
    }

    public void Broadcast(object message)
    {
        if (message is Accept accept && !_proposed.TryAdd(accept.Ballot, accept.Value)
            && _proposed[accept.Ballot] != accept.Value)
        {
            Verdicts.Add("ballots", $"{accept.Ballot} has the values {_proposed[accept.Ballot]} and {accept.Value}");
        }
        foreach (var member in Members)
        {
            for (var copies = _isCalm ? 1 : Chance.Pick([0, 1, 1, 1, 2]); copies > 0; copies--)
            {
                var delay = Chance.Between(0, !_isCalm && Chance.OneIn(8) ? 200 : 5);
                Scheduler.After(TimeSpan.FromMilliseconds(delay), () => member.Receive(message));
            }
        }
    }

    public void Learn(Value value)
    {
        if (value != (_chosen ??= value))
        {
            Verdicts.Add("agreement", $"{_chosen} and {value} are both chosen");
        }
    }
}
