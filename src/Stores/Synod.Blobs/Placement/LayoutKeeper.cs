using Synod.Blobs.Metadata;
using Synod.Paxos;

namespace Synod.Blobs.Placement;

/// <summary>
/// Keeps this node's layout and view up to date. On the leader it also writes the next layout. It runs on the actor,
/// and any thread may read its properties.
/// </summary>
internal sealed class LayoutKeeper(BlobNode node)
{
    private static readonly TimeSpan SettingTakes = TimeSpan.FromSeconds(5);

    private volatile Layout? _layout;
    private volatile PlacementView? _view;
    private bool _hasRead;
    private Instant _settingDueAt = Instant.Never;

    public ReportExchange Reports { get; } = new(node);

    /// <summary>Whether the cluster has ever had three copies. It then never returns to the passes of voters.</summary>
    public bool IsOn => Roll is { Copies: not ContentCopies.Unset };

    /// <summary>It is also true while a member wants three copies, because this node's list can be behind.</summary>
    public bool MayBeOn => IsOn || (Roll is not null
        && (node.Options.Placement.Copies == ContentCopies.Three || Reports.HasHeard(ContentCopies.Three)));

    /// <summary>A removed member takes and confirms no chunk. Otherwise its drain could miss one.</summary>
    public bool IsClosed => IsOn && Roll!.Find(node.Environment.Self) is not { IsLeaving: false };

    /// <summary>The newest layout that this node has read; null if there is none.</summary>
    public Layout? Layout => _layout;

    /// <summary>Null unless the cluster places chunks, or a member wants that.</summary>
    public PlacementView? View => _view;

    /// <summary>Whether the cluster placed chunks when this process first saw its members.</summary>
    public bool WasOnAtStart { get; private set; } = true;

    public ShareProgress Progress { get; set; } = new();

    /// <summary>
    /// Until then, a peer can rely on a version of the ledger that counts the disk of this member's earlier process.
    /// </summary>
    public bool IsRegistrationSettled { get; set; }

    /// <summary>
    /// Whether this member has lost a chunk, and no settled version of the ledger says so. A full disk can prevent that
    /// write for long, so every status takes the member for silent meanwhile.
    /// </summary>
    public bool HasUnrecordedLoss { get; set; }

    /// <summary>A restored member has only its share. A pass as a voter would fetch all content.</summary>
    public bool AwaitsSetting => node.Options.Placement.Copies == ContentCopies.Three && node.Actor.Now < _settingDueAt;

    /// <summary>A further layout must wait for this, or the ledger would miss one with fewer copies.</summary>
    private bool IsLayoutCounted => _layout is null || node.Ledger.Known?.Assured <= _layout.Copies;

    private MemberRoll? Roll => node.Environment.Placement?.Roll();

    /// <summary>Takes one step that does not wait, so that reports leave also without a quorum.</summary>
    public void Exchange(PlacementEnvironment host)
    {
        if (host.Roll() is not { } roll)
        {
            return;
        }
        var options = node.Options.Placement;
        if (roll.Copies == ContentCopies.Unset)
        {
            WasOnAtStart = false;
            if (host.Leader() != NodeId.None)
            {
                _settingDueAt = Instant.Min(_settingDueAt, node.Actor.Now + SettingTakes);
            }
            if (!MayBeOn)
            {
                _view = null;
                return;
            }
        }

        // The report tells a writer that the status has followed the ledger. Another thread can read the view at once.
        _view = _view is null ? null : _view with { Ledger = node.Ledger.Leased };
        Reports.Send(new HolderReport(options.Copies, options.Zone, host.Space(), Progress)
        {
            Layout = _layout?.Number ?? 0,
            Ledger = node.Ledger.Known?.Number ?? 0,
            IsRegistered = node.Ledger.Leased is not null && IsRegistrationSettled && !HasUnrecordedLoss,
            IsFull = node.Environment.IsDiskFull(),
            MetadataPercent = (byte)Math.Clamp(100 * node.Environment.MetadataFill(), 0, byte.MaxValue),
        });
        _view = new PlacementView(roll, Reports.Hear(roll, host.Leader() != NodeId.None), _layout, options.ReplaceAfter)
        {
            Ledger = node.Ledger.Leased,
        };
    }

    /// <summary>Reads the layout if a member has a newer one. The leader then writes the next one.</summary>
    public async Task FollowAsync(PlacementEnvironment host)
    {
        if (!IsOn || _view is not { } view || view.Layout != _layout)
        {
            return;
        }
        if (!_hasRead || !view.HasNewestLayout)
        {
            await ReadAsync();
        }
        else if (host.Leader() == node.Environment.Self && IsLayoutCounted && view.NextLayout() is { } next)
        {
            // A change of members may wait for this layout, and be the only way to get more memory.
            await node.Registers.UpdateAsync(
                RegisterKeys.Layout,
                payload => Layout.Read(payload)?.Number == view.Layout?.Number ? next.ToBytes() : payload ?? default,
                ignoresMemoryLimit: true);
            await ReadAsync();
        }
    }

    /// <summary>After a start, the layout is read first. Otherwise one voter alone could acknowledge a chunk.</summary>
    public async ValueTask<Layout?> KnownAsync() => IsOn && !_hasRead ? await ReadAsync() : _layout;

    /// <summary>Returns a layout that is at least as new as each one that a member had before this call.</summary>
    public async Task<Layout?> ReadAsync()
    {
        var read = Layout.Read((await node.Registers.ReadAsync(RegisterKeys.Layout)).Payload);
        _hasRead = true;
        return _layout = read?.Number > (_layout?.Number ?? 0) ? read : _layout;
    }
}
