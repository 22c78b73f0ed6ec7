using System.Collections;
using System.Collections.Immutable;
using Synod.Contracts.Typed;
using Synod.TypedState.Commands;
using Synod.TypedState.Replication;
using Synod.TypedState.Tables;

namespace Synod.TypedState.Tests.Histories;

/// <summary>Copies, moves, swaps, replaces and removes rows and their objects, also in the model.</summary>
internal sealed class RandomCommand(int seed, Application application, PageModel model) : IWork
{
    private static readonly RowKey[] Parts = [new("parts", "a"), new("parts", "b")];

    private static readonly RowKey[] Orders =
    [
        new("orders", "a"), new("orders", "b"), new("orders", "c"), new("archive", TypedId.TextOfNumber(1)),
        new(RowKey.Cells, "last"),
    ];

    private readonly Design _design = application.Design;
    private readonly List<Pair> _read = [];
    private Random _random = null!;

    public static IEnumerable<RowKey> Keys => Orders.Concat(Parts);

    public string Name => $"command {seed}";

    /// <summary>The rows of the model if the command succeeds.</summary>
    public ImmutableSortedDictionary<RowKey, Value> Result { get; private set; } = model.Rows;

    public object? Run(ContractState machine, UnitOfWork work)
    {
        _random = new(seed);
        _read.Clear();
        Result = model.Rows;
        var keys = _random.Next(4) == 0 ? Parts : Orders;
        var rows = model.Rows.ToDictionary(static r => r.Key, r => new Pair(application.Read(work, r.Key), r.Value));
        _read.AddRange(rows.Values.SelectMany(ObjectsIn));
        var one = _random.Pick(keys);
        var other = _random.Pick(keys.Except([one]));
        switch (_random.Next(8))
        {
            case 0: // A swap, or a move to a free key.
                Put(one, rows.GetValueOrDefault(other));
                Put(other, rows.GetValueOrDefault(one));
                break;
            case 1:
                Put(one, rows.GetValueOrDefault(other));
                Put(other, null);
                break;
            case 2:
                Put(one, null);
                goto default;
            default:
                Put(one, ObjectOf(keys == Parts ? Owner.Part : Owner.Order));
                break;
        }
        return null;

        void Put(RowKey key, Pair? row)
        {
            if (row is null)
            {
                work.Remove(key);
                Result = Result.Remove(key);
                return;
            }
            work.Set(key, row.Real!, application.FormatOf(key));
            Result = Result.SetItem(key, PageModel.Replace(Result.GetValueOrDefault(key), (Value)row.Model!, _design));
        }
    }

    private IEnumerable<Pair> ObjectsIn(Pair pair) => pair.Model switch
    {
        Value[] items => ((pair.Real as IDictionary)?.Values ?? (ICollection)pair.Real!).Cast<object>()
            .Zip(items, static (real, item) => new Pair(real, item)),
        Value value => _design.FieldsOf(value.Owner)
            .SelectMany(field => ObjectsIn(new(Application.Get(pair.Real!, field), model.Get(value, field))))
            .Append(pair),
        _ => [],
    };

    /// <summary>A new object, or one from any row, which <c>with</c> may have changed.</summary>
    private Pair ObjectOf(Owner owner)
    {
        var stored = _read.FindAll(each => ((Value)each.Model!).Owner == owner && owner != Owner.Price);
        var isNew = stored.Count == 0 || _random.Next(3) == 0;
        var (real, modelled) = isNew
            ? new(Activator.CreateInstance(application.Types[owner]), model.New(owner, _design))
            : _random.Pick(stored);
        var value = (Value)modelled!;
        foreach (var field in _design.FieldsOf(owner).Where(_ => isNew || _random.Next(3) == 0))
        {
            var part = ValueOf(field);
            if (isNew)
            {
                real!.GetType().GetProperty(field.Name)!.SetValue(real, part.Real);
            }
            else
            {
                real = Application.With(real!, field, part.Real);
            }
            value = value with { Fields = value.Fields.SetItem(field.Id, part.Model) };
        }
        return new(real, value);
    }

    private Pair ValueOf(Field field)
    {
        var width = _random.Next(4) == 0 ? _random.Next(field.Width + 1) : 0;
        if (field.Kind is Kind.Parts or Kind.PartsByName)
        {
            var items = Enumerable.Range(0, _random.Next(3)).Select(_ => ObjectOf(Owner.Part)).ToList();
            return new(
                application.CollectionOf(field, items.Select(static each => each.Real)),
                items.Select(static each => (Value)each.Model!).ToArray());
        }
        return (field.Kind, width) switch
        {
            (Kind.Part, _) => ObjectOf(Owner.Part),
            (Kind.Price, _) => ObjectOf(Owner.Price),
            (Kind.Payment, _) => ObjectOf(width == 0 ? Owner.Card : Owner.Cash),
            (Kind.Stage, _) => Scalar(width == 0 ? _random.Next(2) : 2),
            (_, 0) => Scalar(_random.Next(50)),
            _ => Scalar(width == 1 ? 1L << 40 : null),
        };

        Pair Scalar(long? number) => new(application.ScalarOf(field, number), number);
    }

    private sealed record Pair(object? Real, object? Model);
}
