using Synod.Paxos;

namespace Synod.Simulation.Registers.Judges;

/// <summary>
/// Judges the results of a request that begins now. Each must be the chosen state of its key, or a later chosen one.
/// </summary>
internal sealed class ReadWindow(RegisterWorld world)
{
    private readonly Dictionary<string, StoredProposal> _chosenBefore = new(world.Proposals.Chosen);

    /// <param name="key">The register.</param>
    /// <param name="result">What the node has answered, for the verdict.</param>
    /// <param name="explains">Whether a state gives that result. It gets null for a register without content.</param>
    public void Require(string key, string result, Func<StoredProposal?, bool> explains)
    {
        var before = _chosenBefore.GetValueOrDefault(key);
        var isExplained = (before is null && explains(null)) || world.Proposals.From(key, before?.Ballot ?? Ballot.None)
            .Any(state => explains(state.Head.HasPayload ? state : null) && world.Proposals.MayBeChosen(state));
        if (!isExplained)
        {
            world.Verdicts.Add("scans", $"{key} {result}, which fits no chosen state since {before}");
        }
    }
}
