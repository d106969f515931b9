/** Lets a responder replace their phone numbers. They may not see the current ones. */

import type { ContactMethod, PersonChange } from "#api/oncall.ts";
import { methodLabel } from "../oncall/method-labels.ts";

export type Phones = NonNullable<PersonChange["phones"]>;

interface Props {
  readonly ways: readonly ContactMethod[];
  readonly phones: Phones;
  readonly change: (phones: Phones) => void;
}

export function PhoneNumbers({ ways, phones, change }: Props) {
  const set = (way: number, number: string): void =>
    change([
      ...phones.filter((one) => one.way !== way),
      ...(number === "" ? [] : [{ way, number }]),
    ]);
  return (
    <div class="own-form">
      {ways.map(
        (method, i) =>
          method.kind === "twilio" && (
            <label key={i}>
              New phone number for {methodLabel(method)}
              {method.after && ` after ${method.after}`}
              <input
                class="field"
                type="tel"
                placeholder="+44 7700 900123"
                value={phones.find(({ way }) => way === i + 1)?.number ?? ""}
                onInput={({ currentTarget }) => set(i + 1, currentTarget.value)}
              />
            </label>
          ),
      )}
    </div>
  );
}
