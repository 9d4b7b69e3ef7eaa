<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="10" num_updates="3" admin_epoch="0"><configuration><crm_config/><nodes/><resources><primitive id="x" class="ocf" provider="pacemaker" type="Dummy"/></resources><constraints>
<rsc_location id="l1" rsc="x"><rule id="r1" score="1"><date_expression id="r1e" operation="lt" end="2020-01-01"/></rule></rsc_location>
<rsc_location id="l2" rsc="x"><rule id="r2" score="1"><date_expression id="r2e" operation="gt" start="2040-01-01"/></rule></rsc_location>
<rsc_location id="l3" rsc="x"><rule id="r3" score="1"><date_expression id="r3e" operation="in_range" start="2010-01-01" end="2040-01-01"/></rule></rsc_location>
<rsc_location id="l4" rsc="x"><rule id="r4" score="1"><expression id="r4e" attribute="#uname" operation="eq" value="a"/></rule></rsc_location>
<rsc_location id="l5" rsc="x"><rule id="r5" score="1"><date_expression id="r5e" operation="date_spec"><date_spec id="r5s" years="2020-2030"/></date_expression></rule></rsc_location>
<rsc_location id="l6" rsc="x"><rule id="r6" score="1"><date_expression id="r6e" operation="date_spec"><date_spec id="r6s" months="1" hours="9-16"/></date_expression></rule></rsc_location>
<rsc_location id="l7" rsc="x"><rule id="r7" score="1"><date_expression id="r7e" operation="in_range" start="2010-01-01"><duration id="r7d" years="1"/></date_expression></rule></rsc_location>
<rsc_location id="l8" rsc="x"><rule id="r8" score="1"><date_expression id="r8e" operation="lt" end="2020-01-01"/><expression id="r8f" attribute="#uname" operation="eq" value="a"/></rule></rsc_location>
<rsc_location id="l11" rsc="x"><rule id="r11" score="1"><date_expression id="r11e" operation="date_spec"><date_spec id="r11s" years="2020"/></date_expression></rule></rsc_location>
<rsc_location id="l12" rsc="x"><rule id="r12" score="1"><date_expression id="r12e" operation="date_spec"><date_spec id="r12s" years="2040-2050"/></date_expression></rule></rsc_location>
<rsc_location id="l13" rsc="x"><rule id="r13" score="1"><rule id="r13i"><date_expression id="r13e" operation="lt" end="2020-01-01"/></rule></rule></rsc_location>
</constraints></configuration><status/></cib>
