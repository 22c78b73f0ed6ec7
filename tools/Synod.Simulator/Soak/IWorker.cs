using Synod.Simulator.Catalog;

namespace Synod.Simulator.Soak;

/// <summary>Runs one seed at a time.</summary>
internal interface IWorker : IDisposable
{
    /// <returns>The result, and the processor time that it has taken. A crash or a hang is a violation.</returns>
    Task<(SeedResult Result, TimeSpan Spent)> RunAsync(WorldKind kind, ulong seed, CancellationToken cancellation);
}
