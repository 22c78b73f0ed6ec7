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

    /// <summary>The reports so far.</summary>
    public RegisterReader Reader { get; } = new(configuration);

    /// <summary>
    /// What this node's acceptor had accepted when the read began. A peer with the same value does not send it.
    /// </summary>
    public Report Known { get; set; }

    /// <summary>The report from which <see cref="Reader"/> has last taken its value.</summary>
    public Report Highest { get; set; }

    /// <summary>The ages of the register's time to live.</summary>
    public AgeReports Ages { get; } = new(expiries, configuration.Voters.Count);

    /// <summary>How often the acceptors were asked.</summary>
    public int Tries { get; set; }

    /// <summary>When each voter was asked.</summary>
    public Repetitions Repetitions { get; } = new(configuration);

    /// <summary>When the request times out.</summary>
    public Instant Deadline { get; set; }
}
