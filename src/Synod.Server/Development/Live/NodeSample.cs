using System.Globalization;

namespace Synod.Server.Development.Live;

/// <summary>The counters of a node at one moment. They come from <c>/metrics</c>, which needs no login.</summary>
internal sealed record NodeSample(
    TimeSpan At, bool Leads, bool HasLeader, double Round, double Slot, double Revision, double Syncs,
    double SyncSeconds)
{
    public static NodeSample Parse(string metrics, TimeSpan at)
    {
        return new NodeSample(
            at, Read("is_leader") > 0, Read("has_leader") > 0, Read("ballot_round"), Read("applied_slot"),
            Read("store_revision"), Read("journal_syncs_total"), Read("journal_sync_seconds_total"));
        double Read(string name)
        {
            var head = $"\nsynod_{name} ";
            var start = metrics.IndexOf(head, StringComparison.Ordinal);
            var rest = start < 0 ? "0\n" : metrics.AsSpan(start + head.Length);
            return double.Parse(rest[..rest.IndexOf('\n')], CultureInfo.InvariantCulture);
        }
    }
}

/// <summary>One node in the live view.</summary>
internal sealed record NodeRow(string Name, string Url)
{
    /// <summary>Null if the node does not answer.</summary>
    public NodeSample? Sample { get; init; }

    public bool AwaitsRevival { get; init; }

    public double WritesPerSecond { get; init; }

    /// <summary>The mean time of the latest syncs.</summary>
    public double? SyncSeconds { get; init; }

    /// <summary>Returns the row with a new sample. A restart must not cause negative rates.</summary>
    public NodeRow After(NodeSample? now) => this with
    {
        Sample = now,
        WritesPerSecond = now?.At > Sample?.At
            ? Math.Max(0, now!.Revision - Sample!.Revision) / (now.At - Sample.At).TotalSeconds
            : 0,
        SyncSeconds = now is not { Syncs: > 0 } ? null
            : now.Syncs > Sample?.Syncs ? Math.Max(0, now.SyncSeconds - Sample.SyncSeconds) / (now.Syncs - Sample.Syncs)
            : SyncSeconds ?? now.SyncSeconds / now.Syncs,
    };
}
