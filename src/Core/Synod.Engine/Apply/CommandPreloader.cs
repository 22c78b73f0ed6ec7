using System.Runtime.InteropServices;
using Synod.Engine.Log;
using Synod.Paxos.Multi;

namespace Synod.Engine.Apply;

/// <summary>Shows the service the next commands, so that it can load their data into the processor's cache.</summary>
internal sealed class CommandPreloader(StateMachineService service)
{
    /// <summary>With fewer commands, too few loads overlap to repay the additional search.</summary>
    private const int PreloadedMin = 4;

    /// <summary>With more commands, the data of the first ones could leave the cache before their turn.</summary>
    private const int PreloadedMax = 32;

    private readonly List<ReadOnlyMemory<byte>> _preloaded = new(PreloadedMax);

    /// <summary>Call it before each decree of a batch is applied.</summary>
    public void Before(ReadOnlySpan<LearnedDecree> decrees, int place)
    {
        if (place % PreloadedMax == 0 && decrees.Length - place >= PreloadedMin)
        {
            Preload(decrees[place..Math.Min(place + PreloadedMax, decrees.Length)]);
        }
    }

    private void Preload(ReadOnlySpan<LearnedDecree> decrees)
    {
        foreach (ref readonly var learned in decrees)
        {
            var bytes = learned.Decree.Value.Bytes;
            if (learned.Decree.Kind == DecreeKind.Command
                && bytes.Span is [(byte)EnvelopeKind.Command, ..] and { Length: > CommandEnvelope.Length })
            {
                _preloaded.Add(bytes[CommandEnvelope.Length..]);
            }
        }
        service.Preload(CollectionsMarshal.AsSpan(_preloaded));
        _preloaded.Clear();
    }
}
