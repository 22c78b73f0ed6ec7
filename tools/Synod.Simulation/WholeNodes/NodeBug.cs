using Synod.Engine.Groups;
using Synod.Node;
using Synod.Storage.Journals;

namespace Synod.Simulation.WholeNodes;

/// <summary>Bugs that are planted between the stores of a node. <c>eng/bugs/source-bugs.py</c> has more.</summary>
internal enum NodeBug
{
    None,

    /// <summary>The other stores get links to a peer that the keys refuse.</summary>
    StrangersVote,

    /// <summary>A fault of the keys does not stop the other stores.</summary>
    OnlyKeysStop,

    /// <summary>A node is ready as soon as its keys know a leader.</summary>
    ReadyWithoutVote,

    /// <summary>Journals are read only at a start.</summary>
    NoVerification,

    /// <summary>Peers do not remember how far a journal has come.</summary>
    NoProgressReports,
}

internal static class NodeBugs
{
    public static void PlantIn(this NodeBug bug, NodeLife life)
    {
        if (bug == NodeBug.StrangersVote)
        {
            typeof(SharedLinks).GetProperty(nameof(SharedLinks.Members))!.SetValue(life.Context.Links.Share(), null);
        }
        if (bug == NodeBug.OnlyKeysStop)
        {
            life.Context.Fault.Raised -= life.Stores.Stop;
            life.Context.Fault.Raised += life.Keys.Stop;
        }
    }

    public static JournalOptions PlantIn(this NodeBug bug, JournalOptions journal) => bug switch
    {
        NodeBug.NoVerification => journal with { VerifyPauseMin = null },
        NodeBug.NoProgressReports => journal with { Observer = null },
        _ => journal,
    };
}
