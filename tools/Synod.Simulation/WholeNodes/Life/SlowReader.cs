using Synod.Node.Machines;

namespace Synod.Simulation.WholeNodes.Life;

/// <summary>The destination of a backup at the end of a slow line. It discards the bytes.</summary>
internal sealed class SlowReader(Machine machine) : MemoryStream
{
    private const double BytesPerSecond = 64_000;

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        new(machine.DelayAsync(TimeSpan.FromSeconds(buffer.Length / BytesPerSecond), cancellationToken));
}
