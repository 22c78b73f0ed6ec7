using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Core;
using Synod.Registers.Expiry;
using Synod.Registers.Requests;

namespace Synod.Registers.Reads;

/// <summary>One read in progress.</summary>
internal sealed class ReadAttempt(Configuration configuration, ExpiryClock expiries) : Attempt
{
    /// <summary>The client's request.</summary>
    public ReadRequest Request { get; set; } = null!;

    /// <summary>The hash of the key.</summary>
    public ulong Hash { get; set; }

    /// <summary>The ballots of the reports so far. It gets no values, because a report can omit its value.</summary>
    public RegisterReader Reader { get; } = new(configuration);

    /// <summary>
    /// What this node's acceptor had accepted when the read began. A peer with the same value does not send it.
    /// </summary>
    public Report Known { get; set; }

    /// <summary>The last report that had a value and the highest ballot of its try.</summary>
    public Report Highest { get; set; }

    /// <summary>Whether a try has proved a value that this node lacks. Peers then send long values too.</summary>
    public bool LacksValue { get; set; }

    /// <summary>The ages of the register's time to live.</summary>
    public AgeReports Ages { get; } = new(expiries, configuration.Voters.Count);

    /// <summary>How often the acceptors were asked.</summary>
    public int Tries { get; set; }

    /// <summary>When each voter was asked.</summary>
    public Repetitions Repetitions { get; } = new(configuration);

    /// <summary>When the request times out.</summary>
    public Instant Deadline { get; set; }

    /// <summary>Whether the reports of the last try have proved a ballot.</summary>
    public bool IsProved { get; set; }

    /// <summary>When the first try has begun, or the read was forwarded.</summary>
    public Instant WaitsSince { get; set; }

    /// <summary>The node in whose queue the read waits, or none.</summary>
    public NodeId Owner { get; set; }
}
