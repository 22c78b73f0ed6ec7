using System.Globalization;
using System.Text;
using Synod.Contracts.Typed;
using Synod.TypedState.Replication;
using Synod.TypedState.RequestIds;

namespace Synod.TypedState.Commands;

/// <summary>Another holder has passed the <see cref="Fence"/>. The caller checks its lock again.</summary>
internal sealed class FenceMovedException() : InvalidOperationException("Another holder of a lock has used the state.");

/// <summary>
/// Keeps the commands of a former holder of a lock from following those of a later one (decision 0129). The lock is in
/// another log, so its check and the commit cannot be one step. Instead, a row names the holder that has passed last.
/// A holder reads that row, then checks its lock, and passes only if the row has not changed, or names this holder.
/// </summary>
/// <remarks>Locks share a fixed number of rows. A lock of another name can only cause a further check.</remarks>
internal sealed class Fence
{
    /// <summary>It decides the stored keys, so it must not change.</summary>
    public const int RowsMax = 16_384;

    private readonly RowKey _key;
    private readonly byte[] _holder;
    private readonly Row? _seen;

    /// <param name="name">The name of the lock.</param>
    /// <param name="holder">A text that no other holder of any lock has.</param>
    /// <param name="rows">The rows before the check of the lock.</param>
    public Fence(string name, string holder, Rows rows)
    {
        _key = new(RowKey.Fences, (Digest.Of(name).Low % RowsMax).ToString(CultureInfo.InvariantCulture));
        var digest = Digest.Of(holder);
        _holder = Encoding.UTF8.GetBytes(FormattableString.Invariant($"\"{digest.High:x16}{digest.Low:x16}\""));
        _seen = rows.Find(_key);
    }

    /// <summary>Whether this holder has passed before, so that no former one can commit any more.</summary>
    public bool IsPassed => NamesHolder(_seen);

    /// <summary>The work that passes the fence, and then runs a command, if there is one.</summary>
    public IWork Before(IWork? command) => new Fenced(this, command);

    /// <exception cref="FenceMovedException">Another holder has passed since the check of the lock.</exception>
    public void Pass(UnitOfWork work)
    {
        var present = work.Find(_key);
        if (NamesHolder(present))
        {
            return;
        }
        // A stamp would not do, because a row of the same transaction has none yet.
        if (!ReferenceEquals(present, _seen))
        {
            throw new FenceMovedException();
        }
        work.Put(_key, new Row(_holder, 0));
    }

    private bool NamesHolder(Row? row) => row is not null && row.Json.AsSpan().SequenceEqual(_holder);

    private sealed class Fenced(Fence fence, IWork? command) : IWork
    {
        public string Name => command?.Name ?? nameof(Fence);

        public IdentifiedCommand? Identified => command?.Identified;

        public Fence Fence => fence;

        public object? Run(ContractState machine, UnitOfWork work) => command?.Run(machine, work);
    }
}
