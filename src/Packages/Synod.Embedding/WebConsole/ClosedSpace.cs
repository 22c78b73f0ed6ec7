using Synod.Hosting.Usage.Space;

namespace Synod.WebConsole;

/// <summary>Stands for the stores that the <c>ClientUrl</c> of an instance does not open.</summary>
internal sealed class ClosedSpace(string store) : ISpaceSource
{
    public string Store => store;

    public Task<PartTally?> CountAsync(SpaceSurvey survey) => Task.FromException<PartTally?>(new UncountedException(
        $"this instance runs without Synod:{nameof(SynodNodeOptions.AllowDataAccess)}=true"));
}
