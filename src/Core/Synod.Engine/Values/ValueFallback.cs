using Synod.Engine.Snapshots;
using Synod.Paxos;
using Synod.Storage.Values;

namespace Synod.Engine.Values;

/// <summary>
/// Handles the damaged values that no peer sends: it searches the journal, and then gives them up. That deletes
/// nothing, and a peer can still send such a value later. See decision 0049.
/// </summary>
internal sealed class ValueFallback(NodeContext node)
{
    /// <summary>A search reads the whole journal, so the peers have this time first.</summary>
    private static readonly TimeSpan SearchAfter = TimeSpan.FromSeconds(10);

    /// <summary>A new member that has a value sends it in less time.</summary>
    private static readonly TimeSpan JoinerPatience = TimeSpan.FromSeconds(30);

    private JournalSearch? _search;

    /// <summary>Since when a value is damaged and no piece has come; null without such a value.</summary>
    private Instant? _silentSince;

    public bool IsAlone => Members == 1;

    public bool IsSearching => _search is not null;

    private int Members => node.Members.List?.Members.Count ?? node.Options.Members.Count;

    /// <summary>New members wait for a snapshot, and none can be sent while it needs a damaged value.</summary>
    private bool HasOnlyJoiners => node.Members.List?.HasOnlyJoinersBeside(node.Options.Self) == true;

    public void EndSilence() => _silentSince = null;

    /// <summary>Takes a step of the search, or decides about the values that are left.</summary>
    /// <exception cref="Contracts.StateStorageException">The node is alone, and its next start may repair.</exception>
    public void Turn(Instant now, IFiledStateMachine state, ValueFiles files)
    {
        if (_search is { } search)
        {
            Continue(search, state, files);
            return;
        }

        files.Damaged.RemoveAll(value => value.IsLost && !value.Place.IsLost && state.TryGiveUp(value));
        var open = files.Damaged.FindAll(value => !value.IsLost && state.Needs(value));
        _silentSince = open.Count == 0 ? null : _silentSince ?? now;
        if (open.Count == 0 || (!IsAlone && now - _silentSince < SearchAfter))
        {
            return;
        }

        if (open.FindAll(static value => !value.WasSought) is [_, ..] unsought)
        {
            BeginSearch(unsought, files);
            return;
        }

        var hasNoPeer = IsAlone || (HasOnlyJoiners && now - _silentSince >= JoinerPatience);
        if (hasNoPeer)
        {
            files.Damaged.RemoveAll(value => !state.Needs(value));
            files.StopIfStartMayRepair();
        }

        foreach (var value in open)
        {
            value.IsOverdue = true;
            if (hasNoPeer || (2 * (value.LackedBy.Count + 1) > Members && files.IsGone(value)))
            {
                value.IsLost = true;
                files.Report?.Invoke(
                    $"{value.Damage}; the value of the key {value.Name} is lost, because no member has sent it");
            }
        }

        files.Damaged.RemoveAll(value => value.IsLost && !value.Place.IsLost && state.TryGiveUp(value));
    }

    private void BeginSearch(List<DamagedValue> values, ValueFiles files)
    {
        try
        {
            _search = files.SearchJournal(values);
            values.ForEach(static value => value.WasSought = true);
        }
        catch (IOException e)
        {
            throw new Contracts.StateStorageException(
                $"The journal cannot be searched for a damaged value: {e.Message}", isTemporary: true);
        }
    }

    private void Continue(JournalSearch search, IFiledStateMachine state, ValueFiles files)
    {
        if (!search.HasEnded && search.Step(Found) is { } error)
        {
            files.Report?.Invoke(error);
        }

        _search = search.HasEnded ? null : search;

        void Found(DamagedValue value, byte[] bytes)
        {
            state.Restore(value, bytes);
            files.Damaged.Remove(value);
            files.Report?.Invoke($"{value.Damage}; the value of the key {value.Name} is restored from the journal");
        }
    }
}
