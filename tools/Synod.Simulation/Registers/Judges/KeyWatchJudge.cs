using Synod.Registers.Requests;
using Synod.Simulation.Clients;
using Synod.Simulation.Judges;
using Synod.Simulation.Registers.Clients;

namespace Synod.Simulation.Registers.Judges;

/// <summary>A watch finds every change that was made and acknowledged while it lasted.</summary>
internal static class KeyWatchJudge
{
    public static void Judge(Verdicts verdicts, KeyHistory history)
    {
        foreach (var look in history.Operations)
        {
            if (look is { Watched: { } watch, Ending: Ending.Done }
                && new WatchedState(watch.Version, watch.Found == 0).IsUnchanged(look.Version)
                && history.Operations.FirstOrDefault(o => o.Key == look.Key && o.Changed
                    && o.Called > watch.Answered && o.Answered < look.Called) is { } change)
            {
                verdicts.Add("watches", $"{change} is not noticed between {watch} and {look}");
            }
        }
    }
}
