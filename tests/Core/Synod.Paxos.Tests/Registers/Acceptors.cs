using Synod.Paxos.Registers;

namespace Synod.Paxos.Tests.Registers;

/// <summary>The acceptors of one register. A test decides which of them a message reaches.</summary>
internal sealed class Acceptors(Configuration configuration)
{
    public static Configuration Three { get; } = Configuration.OfMajority(3);

    public RegisterState[] States { get; } = new RegisterState[configuration.Voters.Count];

    public Reply Answer(int place, Prepare prepare) =>
        States[place].Step(configuration.Voters[place], prepare, out States[place]);

    public Reply Answer(int place, Accept accept) =>
        States[place].Step(configuration.Voters[place], accept, out States[place]);

    public Report Report(int place) => States[place].Report(configuration.Voters[place]);

    /// <summary>Delivers a message and the answers. Returns the last progress.</summary>
    public Progress Send(RegisterProposer proposer, Prepare prepare, params ReadOnlySpan<int> places)
    {
        var progress = Progress.None;
        foreach (var place in places)
        {
            progress = proposer.Step(Answer(place, prepare)) is not Progress.None and var next ? next : progress;
        }
        return progress;
    }

    /// <summary>Delivers a message and the answers. Returns the last progress.</summary>
    public Progress Send(RegisterProposer proposer, Accept accept, params ReadOnlySpan<int> places)
    {
        var progress = Progress.None;
        foreach (var place in places)
        {
            progress = proposer.Step(Answer(place, accept)) is not Progress.None and var next ? next : progress;
        }
        return progress;
    }

    /// <summary>Appends text to the value, in two round trips with the same acceptors. Returns the new value.</summary>
    public string Append(
        RegisterProposer proposer, Ballot ballot, string text, int[] places, Ballot next = default)
    {
        Assert.Equal(Progress.Prepared, Send(proposer, proposer.Prepare(ballot), places));
        var value = proposer.Value + text;
        Assert.Equal(Progress.Chosen, Send(proposer, proposer.Propose(Value.FromText(value), next), places));
        return value;
    }
}
