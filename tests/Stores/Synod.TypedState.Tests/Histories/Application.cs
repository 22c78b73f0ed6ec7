using System.Collections;
using System.Globalization;
using System.Runtime.CompilerServices;
using Synod.Contracts.Typed;
using Synod.TypedState.Commands;
using Synod.TypedState.Replication;

namespace Synod.TypedState.Tests.Histories;

/// <summary>A design as a program. It makes and describes its objects without JSON.</summary>
internal sealed class Application
{
    private static readonly ConditionalWeakTable<Type, Application> s_byOrder = [];

    public Application(Design design)
    {
        Design = design;
        Types = new(design);
        s_byOrder.Add(Types[Owner.Order], this);
        State = Create<ContractState>(typeof(Depot<,>));
    }

    public Design Design { get; }

    public EmittedTypes Types { get; }

    public ContractState State { get; }

    public StateShape Shape => new(State.Schema.Tables);

    public static Application Of<TOrder>() => s_byOrder.GetValue(typeof(TOrder), static _ => null!);

    public static object? Get(object owner, Field field) => owner.GetType().GetProperty(field.Name)!.GetValue(owner);

    public static object With(object owner, Field field, object? value)
    {
        var copy = owner.GetType().GetMethod(EmittedTypes.CloneName)!.Invoke(owner, null)!;
        copy.GetType().GetProperty(field.Name)!.SetValue(copy, value);
        return copy;
    }

    public IWork ListOrders(string requestId) => new StoredCommand<ContractState>(
        State.Json, Create<ICommand<ContractState>>(typeof(ListOrders<,>)), requestId);

    public RowFormat FormatOf(RowKey key) => State.Schema.Formats.Single(format => format.Table == key.Table);

    public object? Read(UnitOfWork work, RowKey key) =>
        work.TryGet<object>(key, FormatOf(key), out var value) ? value : null;

    public object? ScalarOf(Field field, long? number)
    {
        var type = Nullable.GetUnderlyingType(Types.TypeOf(field)) ?? Types.TypeOf(field);
        return number is null ? null
            : type.IsEnum ? Enum.ToObject(type, number.Value)
            : Convert.ChangeType(number + (field.Conversions * Field.Shift), type, CultureInfo.InvariantCulture);
    }

    public object CollectionOf(Field field, IEnumerable<object?> items)
    {
        var collection = Activator.CreateInstance(Types.TypeOf(field))!;
        foreach (var (index, item) in items.Index())
        {
            (collection as IList)?.Add(item);
            (collection as IDictionary)?.Add($"k{index}", item);
        }
        return collection;
    }

    /// <summary>The same text as <see cref="PageModel.Describe"/> gives.</summary>
    public string Describe(object? value, int conversions = 0) => value switch
    {
        null => "null",
        IConvertible number => $"{number.ToInt64(null) - (conversions * Field.Shift)}",
        IDictionary entries => Describe(entries.Values),
        IEnumerable items => $"[{string.Join(' ', items.Cast<object>().Select(item => Describe(item)))}]",
        _ => $"{value.GetType().Name}({string.Join(' ', Design.FieldsOf(Enum.Parse<Owner>(value.GetType().Name))
            .Select(field => $"{field.Name}={Describe(Get(value, field), field.Conversions)}"))})",
    };

    private T Create<T>(Type generic) =>
        (T)Activator.CreateInstance(generic.MakeGenericType(Types[Owner.Order], Types[Owner.Part]))!;
}
