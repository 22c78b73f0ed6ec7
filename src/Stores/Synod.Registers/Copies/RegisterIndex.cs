using Synod.Registers.Contents;
using Synod.Registers.Storage;

namespace Synod.Registers.Copies;

/// <summary>The size of a group of registers.</summary>
/// <param name="Keys">Those with a payload.</param>
/// <param name="Expiring">Those of them with a time to live.</param>
internal record struct KeyCount(long Keys, long Expiring);

/// <summary>
/// Counts the registers of a table, and keeps the keys of the marked ones. It describes accepted values, which need not
/// be chosen. It is not stored.
/// </summary>
internal sealed class RegisterIndex
{
    private readonly KeyCount[] _counts = new KeyCount[byte.MaxValue + 1];
    private readonly RegisterTable _table;
    private readonly IRegisterClasses? _classes;

    public RegisterIndex(RegisterTable table, IRegisterClasses? classes)
    {
        _table = table;
        _classes = classes;
        for (var at = table.Seek([], inclusive: true); at.Leaf != 0; at = table.Next(at))
        {
            var register = table.View(at);
            Replace(register.Key, before: [], register.Value);
        }
    }

    public KeySet Marked { get; } = [];

    /// <summary>The copy that is being compared with a quorum, or null. It learns of each change.</summary>
    public OwnCopy? Compared { get; set; }

    /// <summary>Takes a change of the table. An empty value stands for none.</summary>
    public void Replace(ReadOnlySpan<byte> key, ReadOnlySpan<byte> before, ReadOnlySpan<byte> after)
    {
        Count(_counts, key, before, -1);
        Count(_counts, key, after, 1);
        if (IsMarked(key, after))
        {
            Marked.Add(key.ToArray());
        }
        else if (Marked.Count > 0 && IsMarked(key, before))
        {
            Marked.Remove(key.ToArray());
        }
        Compared?.Doubt(key.ToArray(), after.Length);
    }

    /// <summary>The size of each group without some keys.</summary>
    public KeyCount[] CountWithout(KeySet keys)
    {
        KeyCount[] counts = [.. _counts];
        foreach (var key in keys)
        {
            _table.TryView(key.Span, out var register);
            Count(counts, key.Span, register.Value, -1);
        }
        return counts;
    }

    private void Count(KeyCount[] counts, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, int change)
    {
        if (HasFlag(value, ContentHead.PayloadFlag))
        {
            ref var count = ref counts[_classes?.GroupOf(key) ?? 0];
            count.Keys += change;
            count.Expiring += HasFlag(value, ContentHead.ExpiryFlag) ? change : 0;
        }
    }

    private bool IsMarked(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        HasFlag(value, ContentHead.PayloadFlag) && _classes?.IsMarked(key, ContentHead.PayloadOf(value)) == true;

    private static bool HasFlag(ReadOnlySpan<byte> value, byte flag) => !value.IsEmpty && (value[0] & flag) != 0;
}
