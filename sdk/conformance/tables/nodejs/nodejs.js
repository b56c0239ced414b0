import { actor, findActors, task, thisCall } from 'elasticcode';

export const Account = actor({
  name: 'nodejs.Account',
  index: ['price', 'zip', 'dollars'], // old
  // new: index: ['price', 'postcode', 'cents', 'region'], names: { postcode: 'zip' }, convert: { cents: ['dollars', (dollars) => dollars * 100] },
  methods: { show: { kind: 'readonly' }, toggle: {} },
  class: class {
    full_name = '';
    zip = ''; // old
    // new: postcode = '';
    active = false;
    dollars = 0; // old
    // new: cents = 0;
    price = 0;
    seen = '';
    note = null;
    tags = [];
    profile = {};
    // new: region = `r${thisCall().actorId}`;

    show() {
      return { ...this, seen: new Date(this.seen).toISOString() };
    }

    toggle() {
      this.active = !this.active;
    }
  },
});

export const find = task({
  name: 'nodejs.find',
  run: async ({ field, start, stop }) => {
    const range = field === 'price' ? { start: Number(start), stop: Number(stop) } : { start, stop };
    return (await findActors(Account, field, range)).map(([id]) => id);
  },
});
