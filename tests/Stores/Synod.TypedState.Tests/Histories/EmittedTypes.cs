using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Synod.Contracts.Typed;

namespace Synod.TypedState.Tests.Histories;

/// <summary>The classes of a design as the compiler would write them, and their JSON context.</summary>
internal sealed class EmittedTypes : JsonSerializerContext, IJsonTypeInfoResolver
{
    public const string CloneName = "<Clone>$";

    private const MethodAttributes Accessor = MethodAttributes.Public | MethodAttributes.SpecialName;

    private readonly ModuleBuilder _module =
        AssemblyBuilder.DefineDynamicAssembly(new("Depot"), AssemblyBuilderAccess.Run).DefineDynamicModule("Depot");

    private readonly Dictionary<Owner, Type> _types = [];
    private readonly DefaultJsonTypeInfoResolver _resolver = new();
    private readonly Type _payment;
    private readonly Owner[] _payments;

    public EmittedTypes(Design design)
        : base(null)
    {
        _payment = _module.DefineType("Payment", TypeAttributes.Public | TypeAttributes.Abstract, typeof(OpenRecord))
            .CreateType();
        _payments = design.Fields.Values.Any(static each => each is { Kind: Kind.Payment, Width: > 0 })
            ? [Owner.Card, Owner.Cash]
            : [Owner.Card];
        foreach (var owner in Enum.GetValues<Owner>())
        {
            _types[owner] = Emit(owner, design.FieldsOf(owner));
        }
    }

    protected override JsonSerializerOptions? GeneratedSerializerOptions => null;

    public Type this[Owner owner] => _types[owner];

    public override JsonTypeInfo? GetTypeInfo(Type type) => Options.GetTypeInfo(type);

    JsonTypeInfo? IJsonTypeInfoResolver.GetTypeInfo(Type type, JsonSerializerOptions options)
    {
        var contract = _resolver.GetTypeInfo(type, options);
        foreach (var owner in type == _payment ? _payments : [])
        {
            contract.PolymorphismOptions ??= new();
            contract.PolymorphismOptions.DerivedTypes.Add(new(_types[owner], $"{owner}"));
        }
        return contract;
    }

    /// <summary>The first conversion of an amount keeps its type, and the second one changes it.</summary>
    public Type TypeOf(Field field) => field.Kind switch
    {
        Kind.Count => new[] { typeof(int), typeof(long), typeof(long?) }[field.Width],
        Kind.Stage => field.Width == 0 ? typeof(Stage1) : typeof(Stage2),
        Kind.Amount => field.Conversions < 2 ? typeof(long) : typeof(decimal),
        Kind.Part => _types[Owner.Part],
        Kind.Parts => typeof(List<>).MakeGenericType(_types[Owner.Part]),
        Kind.PartsByName => typeof(Dictionary<,>).MakeGenericType(typeof(string), _types[Owner.Part]),
        Kind.Payment => _payment,
        _ => _types[Owner.Price],
    };

    private static MethodBuilder WithBody(MethodBuilder method, Action<ILGenerator> body)
    {
        var code = method.GetILGenerator();
        body(code);
        code.Emit(OpCodes.Ret);
        return method;
    }

    private Type Emit(Owner owner, IEnumerable<Field> fields)
    {
        var type = _module.DefineType($"{owner}", TypeAttributes.Public | TypeAttributes.Sealed, owner switch
        {
            Owner.Price => typeof(object),
            Owner.Card or Owner.Cash => _payment,
            _ => typeof(OpenRecord),
        });
        var clone = MethodAttributes.Public | MethodAttributes.Virtual;
        WithBody(type.DefineMethod(CloneName, clone, typeof(OpenRecord), []), static code =>
        {
            var flags = BindingFlags.Instance | BindingFlags.NonPublic;
            code.Emit(OpCodes.Ldarg_0);
            code.Emit(OpCodes.Call, typeof(object).GetMethod(nameof(MemberwiseClone), flags)!);
            code.Emit(OpCodes.Castclass, typeof(OpenRecord));
        });
        type.DefineProperty("Calculated", default, typeof(int), []).SetGetMethod(WithBody(
            type.DefineMethod("get_Calculated", Accessor, typeof(int), []), static c => c.Emit(OpCodes.Ldc_I4_7)));
        foreach (var field in fields)
        {
            AddProperty(type, field);
        }
        return type.CreateType();
    }

    private void AddProperty(TypeBuilder owner, Field field)
    {
        var type = TypeOf(field);
        var backing = owner.DefineField($"<{field.Name}>k__BackingField", type, FieldAttributes.Private);
        var getter = WithBody(owner.DefineMethod($"get_{field.Name}", Accessor, type, []), code =>
        {
            code.Emit(OpCodes.Ldarg_0);
            code.Emit(OpCodes.Ldfld, backing);
        });
        var setter = WithBody(owner.DefineMethod($"set_{field.Name}", Accessor, null, [type]), code =>
        {
            code.Emit(OpCodes.Ldarg_0);
            code.Emit(OpCodes.Ldarg_1);
            code.Emit(OpCodes.Stfld, backing);
        });
        var generated = new CustomAttributeBuilder(typeof(CompilerGeneratedAttribute).GetConstructors()[0], []);
        getter.SetCustomAttribute(generated);
        setter.SetCustomAttribute(generated);
        var property = owner.DefineProperty(field.Name, default, type, []);
        property.SetGetMethod(getter);
        property.SetSetMethod(setter);
        if (field.Default is { } value)
        {
            property.SetCustomAttribute(new(typeof(StoredDefaultAttribute).GetConstructors()[0], [value]));
        }
    }
}
