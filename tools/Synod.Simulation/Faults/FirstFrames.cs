using Synod.Contracts;
using Synod.Simulation.Network;

namespace Synod.Simulation.Faults;

internal sealed record Frame(int From, int To, PeerLane Lane, byte[] Bytes);

/// <summary>
/// The first frames of each kind for one process, in their order among those that it has sent. So an old answer can
/// meet the question of the next process that resembles its own. At a random time, it would hardly meet any.
/// </summary>
internal sealed class FirstFrames(SimulatedPeers? process, FirstFrames? ofLastProcess)
{
    private const int FramesPerKindMax = 6;
    private const int AnswersMax = 4;

    private readonly List<Frame> _received = [];
    private readonly Dictionary<FrameKind, int> _receivedOfKind = [];

    /// <summary>For each sent frame, the number of frames that were received before it.</summary>
    private readonly Dictionary<FrameKind, List<int>> _sentAfter = [];

    public SimulatedPeers? Process => process;

    public void Received(Frame frame, FrameKind kind)
    {
        var count = _receivedOfKind.GetValueOrDefault(kind);
        if (count < FramesPerKindMax)
        {
            _receivedOfKind[kind] = count + 1;
            _received.Add(frame);
        }
    }

    /// <summary>Notes the n-th frame of a kind. Returns what the last process has received after its own.</summary>
    public List<Frame> Sent(FrameKind kind)
    {
        _sentAfter.TryAdd(kind, []);
        var sent = _sentAfter[kind];
        if (sent.Count == FramesPerKindMax)
        {
            return [];
        }
        sent.Add(_received.Count);
        return ofLastProcess?.ReceivedAfter(kind, sent.Count - 1) ?? [];
    }

    private List<Frame> ReceivedAfter(FrameKind kind, int number) =>
        _sentAfter.TryGetValue(kind, out var sent) && number < sent.Count
            ? [.. _received.Skip(sent[number]).Take(AnswersMax)] : [];
}
